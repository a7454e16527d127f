package io.github.kafkatxn.spring;

import static io.github.kafkatxn.spring.TestApplications.ORDERS;
import static io.github.kafkatxn.spring.TestApplications.PAY;
import static io.github.kafkatxn.spring.TestApplications.PAYMENTS;
import static io.github.kafkatxn.spring.TestApplications.application;
import static io.github.kafkatxn.spring.TestApplications.awaitState;
import static io.github.kafkatxn.spring.TestApplications.eventually;
import static io.github.kafkatxn.spring.TestApplications.health;
import static io.github.kafkatxn.spring.TestApplications.payments;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.deadletter.DeadLetters.Counts;
import io.github.kafkatxn.deadletter.LetterFilter;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.processor.TransformResult;
import io.github.kafkatxn.processor.TransformTester;
import io.github.kafkatxn.processor.WaitReason;
import io.github.kafkatxn.spring.LetterViews.Listing;
import io.github.kafkatxn.spring.ProcessorStatus.State;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.actuate.endpoint.web.annotation.WebEndpoint;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.kafka.support.serializer.JacksonJsonSerde;

/** The properties, the health, the gauge and the endpoint for failed records. */
class FailedRecordsTest {
    private static final String PREFIX = "kafka-txn.processors.payments.";

    @AutoClose
    private final ReferenceCluster kafka = ReferenceCluster.start();

    private final AtomicBoolean broken = new AtomicBoolean(true);

    private final ProcessorDefinition definition = processor -> processor.on(ORDERS, (order, outputs) -> {
        if (broken.get()) {
            throw new IllegalStateException("broken");
        }
        outputs.send(PAYMENTS, order.key(), order.value());
    });

    private ApplicationContextRunner with(String... properties) {
        return application(kafka, definition)
                .withPropertyValues(
                        "management.endpoints.web.exposure.include=deadletters",
                        PREFIX + "dead-letter-topic=orders-dead")
                .withPropertyValues(
                        List.of(properties).stream().map(each -> PREFIX + each).toArray(String[]::new));
    }

    @Test
    void anOperatorSeesAStuckPartitionAndHandlesItsRecords() {
        MeterRegistry meters = new SimpleMeterRegistry();
        with("max-dead-letters-in-a-row=1", "max-attempts=1", "dead-letters.replay-to-input-topics=true")
                .withBean(MeterRegistry.class, () -> meters)
                .run(context -> {
                    var endpoint = context.getBean(DeadLettersEndpoint.class);
                    var age = meters.get("kafka.txn.stuck.age").timeGauge();
                    List.of("0", "1", "2").forEach(value -> kafka.produce("orders", "a", value));

                    eventually().untilAsserted(() -> {
                        var details = health(context).getDetails();
                        assertThat(details).containsKeys("stuck", "suspendedRecords");
                        assertThat(details.get("stuck"))
                                .extracting("orders-0.offset", "orders-0.reason")
                                .containsExactly(1L, WaitReason.TOO_MANY_DEAD_LETTERS);
                        assertThat(age.value()).isPositive();
                    });
                    assertResponse(endpoint.deadLetter("payments", "orders-0", "2"), 409, "NOT_BLOCKING");
                    assertResponse(endpoint.deadLetter("payments", "orders-0", "1"), 200, "WRITTEN");
                    payments(context).pause();
                    eventually().until(() -> age.value() == 0);
                    broken.set(false);
                    payments(context).resume();

                    var counts = (Counts) endpoint.count("payments", "count", null, null, null, null, null)
                            .getBody();
                    assertThat(counts.total()).isEqualTo(2);
                    var page = (Listing) endpoint.list("payments", null, null, null, null, null, null, "1")
                            .getBody();
                    assertThat(page.letters())
                            .extracting(LetterViews.Detailed::value)
                            .containsExactly("0");
                    var discard =
                            endpoint.change("payments", "discard", null, page.next(), null, null, null, null, null);
                    assertThat(((LetterViews.Change) discard.getBody()).count()).isEqualTo(1);
                    var replay = endpoint.change("payments", "replay", "true", null, null, null, null, null, null);
                    assertThat(((LetterViews.Change) replay.getBody()).count()).isEqualTo(1);

                    eventually().untilAsserted(() -> {
                        assertThat(kafka.records("payments"))
                                .extracting(record -> record.value())
                                .containsExactly("2", "0");
                        assertThat(health(context).getDetails()).doesNotContainKeys("stuck", "suspendedRecords");
                    });
                });
    }

    @Test
    void anOperatorPausesOneTopic() {
        broken.set(false);
        with("max-attempts=1")
                .withPropertyValues("management.endpoints.web.exposure.include=kafkatxn")
                .run(context -> {
                    var endpoint = context.getBean(ProcessorsEndpoint.class);
                    endpoint.control("payments", "pause", "orders");
                    kafka.produce("orders", "a", "1");

                    eventually().untilAsserted(() -> {
                        assertThat(health(context).getStatus()).isEqualTo(Status.UP);
                        assertThat(health(context).getDetails())
                                .containsEntry("pausedTopics", List.of("orders"))
                                .containsEntry("lag", 1L)
                                .doesNotContainKey("stuck");
                    });
                    assertThat(kafka.records("payments")).isEmpty();

                    endpoint.control("payments", "resume", "orders");
                    eventually().until(() -> kafka.records("payments").size() == 1);
                    assertThat(health(context).getDetails()).doesNotContainKey("pausedTopics");
                });
    }

    /** The group billing.payments only looks like a former one: another service has the same bean name. */
    @Test
    void aReplayTakesTheLettersOfListedFormerGroupsOnly() {
        ApplicationContextRunner application = with();
        kafka.createTopics("replays");
        kafka.produce("orders", "a", "order");
        for (String group : List.of("old", "billing.payments")) {
            application
                    .withPropertyValues(PREFIX + "group-id=" + group)
                    .run(context -> kafka.awaitLagZero(group, "orders"));
        }
        broken.set(false);

        application
                .withPropertyValues(
                        PREFIX + "former-groups=old",
                        PREFIX + "replay-topic=replays",
                        PREFIX + "consumer-properties.auto.offset.reset=latest")
                .run(context -> {
                    assertThat(payments(context)
                                    .deadLetters()
                                    .replay(LetterFilter.all())
                                    .count())
                            .isOne();

                    eventually().until(() -> kafka.records("payments").size() == 1);
                    assertThat(kafka.records("orders-dead")).hasSize(2);
                });
    }

    @Test
    void theEndpointExplainsEachRefusal() {
        with("auto-startup=false").run(context -> {
            var endpoint = context.getBean(DeadLettersEndpoint.class);

            assertResponse(endpoint.list("other", null, null, null, null, null, null, null), 404, "[payments]");
            assertResponse(endpoint.count("payments", "sum", null, null, null, null, null), 404, "no view sum");
            assertResponse(endpoint.list("payments", null, null, null, null, null, null, "0"), 400, "limit=0");
            assertResponse(
                    endpoint.list("payments", "7", null, null, null, null, null, null), 400, "'7' is not the id");
            assertResponse(
                    endpoint.change("payments", null, "true", null, null, null, null, null, null),
                    400,
                    "replay or discard");
            assertResponse(
                    endpoint.change("payments", "discard", null, null, null, null, null, null, null), 400, "all=true");
            assertResponse(
                    endpoint.change("payments", "replay", "true", null, null, null, null, null, null),
                    409,
                    "retry-topics");
            assertResponse(endpoint.deadLetter("payments", "orders", "1"), 400, "such as orders-0");
            assertResponse(endpoint.deadLetter("payments", "orders-0", null), 400, "offset=null");
            assertResponse(endpoint.deadLetter("payments", "orders-0", "1"), 409, "STOPPED");
        });
    }

    @Test
    void thePropertiesReachTheProcessor() {
        List<String> verdicts = new ArrayList<>();
        ProcessorCustomizer probe = (name, builder) -> {
            try (var tester = TransformTester.of(builder)) {
                var order = new ProducerRecord<>("orders", "a", "1");
                order.headers().add("tenant", new byte[] {1});
                TransformResult result = tester.process(ORDERS, order);
                for (int attempt = 1; attempt <= 4; attempt++) {
                    verdicts.add(result.retryTopic().orElse("retry") + " " + result.delay());
                    broken.set(attempt < 4);
                    result = result.nextAttempt();
                }
                assertThat(result.outputs(PAYMENTS).get(0).headers()).isEqualTo(order.headers());
            }
        };
        with(
                        "auto-startup=false",
                        "max-attempts=4",
                        "backoff.initial=1s",
                        "backoff.multiplier=3",
                        "backoff.max=5s",
                        "retry-topics[0].name=later",
                        "retry-topics[0].delay=60",
                        "copy-headers=tenant")
                .withBean(ProcessorCustomizer.class, () -> probe)
                .run(context -> payments(context).deadLetters());

        assertThat(verdicts).containsExactly("retry PT1S", "retry PT3S", "retry PT5S", "later PT1M");
    }

    @ParameterizedTest
    @CsvSource({
        "retry-topics[0].name=later, needs a name and a delay",
        "backoff.multiplier=0.5, backoff.multiplier=0.5",
        "rate-limit=0, rateLimit=0.0 must be above 0",
        "count-retry-moves=true, set maxDeadLettersInARow",
        "backoff.max=1ms, initial must not exceed max",
        "dead-letters.state-topic=a b, dead-letters.state-topic",
        "dead-letters.state-topic=orders, Give it a topic of its own"
    })
    void anInvalidPropertyFailsTheStart(String property, String message) {
        with(property).run(context -> assertThat(context).getFailure().hasStackTraceContaining(message));
    }

    @Test
    void tombstonesDoNotHideAJsonSerdeOfTheWrongType() {
        Topic<String, Long> numbers = Topic.of("orders", Serdes::String, () -> new JacksonJsonSerde<>(Long.class));
        ProcessorDefinition wrongType = processor -> processor.on(numbers, (order, outputs) -> {});
        application(kafka, wrongType)
                .withPropertyValues(PREFIX + "dead-letter-topic=orders-dead", PREFIX + "max-dead-letters-in-a-row=1")
                .run(context -> {
                    kafka.produce("orders", "a", "{}");
                    kafka.produce("orders", "a", null);
                    kafka.produce("orders", "a", "{}");

                    eventually().untilAsserted(() -> {
                        assertThat(health(context).getDetails()).containsKey("suspendedRecords");
                        assertThat(kafka.records("orders-dead")).hasSize(1);
                    });
                });
    }

    @Test
    void createTopicsCreatesTheTopicsOfTheProperties() {
        with(
                        "create-topics=true",
                        "dead-letter-topic=new-dead",
                        "dead-letters.state-topic=new-state",
                        "replay-topic=new-replays")
                .run(context -> {
                    awaitState(context, State.RUNNING);

                    assertThat(kafka.state().topics())
                            .filteredOn(topic -> topic.startsWith("new-"))
                            .containsExactlyInAnyOrder("new-dead", "new-state", "new-replays");
                });
    }

    @Test
    void theEndpointReplaysTheLetterOfATopicThatMatchesAPattern() {
        Topic<String, String> tenants = Topic.matching("orders-.+", Serdes::String, Serdes::String);
        ProcessorDefinition byPattern = processor -> processor.on(tenants, (order, outputs) -> {
            if (broken.get()) {
                throw new IllegalStateException("broken");
            }
            outputs.send(PAYMENTS, order.key(), order.topic());
        });
        application(kafka, byPattern)
                .withPropertyValues(
                        "management.endpoints.web.exposure.include=deadletters",
                        PREFIX + "dead-letter-topic=orders-dead",
                        PREFIX + "replay-topic=orders-replays",
                        PREFIX + "create-topics=true",
                        PREFIX + "consumer-properties.metadata.max.age.ms=200")
                .run(context -> {
                    awaitState(context, State.RUNNING);
                    kafka.createTopics("orders-acme");
                    kafka.produce("orders-acme", "a", "order");
                    eventually().until(() -> kafka.records("orders-dead").size() == 1);
                    broken.set(false);

                    var replay = context.getBean(DeadLettersEndpoint.class)
                            .change("payments", "replay", "true", null, null, null, null, null, null);

                    assertThat(((LetterViews.Change) replay.getBody()).count()).isOne();
                    eventually()
                            .untilAsserted(() -> assertThat(kafka.records("payments"))
                                    .extracting(record -> record.value())
                                    .containsExactly("orders-acme"));
                });
    }

    @Test
    void theProcessorRunsIfOnlyItsStateTopicCannotBeCreated() {
        ApplicationContextRunner application = with("create-topics=true");
        var refused = kafka.faults().on(ApiKey.CREATE_TOPICS).everyTime().answerWith(Errors.TOPIC_AUTHORIZATION_FAILED);

        application.run(context -> awaitState(context, State.RUNNING));

        assertThat(refused.hits()).isOne();
    }

    @Test
    void aStartStoresTheOffsetsOfTheEarlierProgram() {
        with("dead-letters.replayed-by-group=old")
                .run(context -> eventually()
                        .ignoreExceptions()
                        .until(() -> !kafka.records("orders-dead-state").isEmpty()));
    }

    @Test
    void theProcessorRunsIfTheseOffsetsCannotBeStored() {
        // This topic is not compacted.
        with("dead-letters.replayed-by-group=old", "dead-letters.state-topic=payments")
                .run(context -> {
                    awaitState(context, State.RUNNING);

                    assertResponse(context.getBean(DeadLettersEndpoint.class).first(), 409, "CONFIGURATION");
                });
    }

    @Endpoint(id = "deadletters")
    static class OwnEndpoint {}

    @Test
    void theEndpointIsReadOnlyAndYieldsToOneOfTheApplication() {
        assertThat(DeadLettersEndpoint.class.getAnnotation(WebEndpoint.class).defaultAccess())
                .isEqualTo(Access.READ_ONLY);
        application(kafka, PAY)
                .withPropertyValues("management.endpoints.web.exposure.include=*", PREFIX + "auto-startup=false")
                .withUserConfiguration(OwnEndpoint.class)
                .run(context -> assertThat(context)
                        .hasSingleBean(ProcessorsEndpoint.class)
                        .doesNotHaveBean(DeadLettersEndpoint.class));
    }

    private static void assertResponse(WebEndpointResponse<Object> response, int status, String text) {
        assertThat(response.getBody()).asString().contains(text);
        assertThat(response.getStatus()).isEqualTo(status);
    }
}
