package io.github.kafkatxn.examples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.Fault;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.result.TxnException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The programs before and after the move from KafkaProducer pay each order once under the same faults. */
@WithKafka
@Timeout(180)
class PayOrdersTest {
    private static final String ID = "payment-service-a";
    private static final int TIMEOUT_MILLIS = 1_000;

    enum Program {
        BEFORE,
        AFTER
    }

    private final List<String> expected = new ArrayList<>();
    private ReferenceCluster kafka;
    private CompletableFuture<Void> application;

    @BeforeEach
    void createTopics(ReferenceCluster started) {
        kafka = started;
        kafka.createTopics("orders", "payments");
    }

    @Tag("exhaustive")
    @ParameterizedTest
    @EnumSource
    void eachOrderIsPaidOnce(Program program) throws Exception {
        FaultRule abort = ofProducer(ApiKey.PRODUCE).answerWith(Errors.TRANSACTION_ABORTABLE);
        Runnable stop = start(program);
        try (var admin = Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()))) {
            order("aborted before the group has an offset");
            awaitPayments();
            assertThat(abort.hits()).isOne();

            ofProducer(ApiKey.END_TXN).closeAfterHandling();
            order("its response is lost");
            awaitPayments();

            ofProducer(ApiKey.END_TXN).dropAfterHandling();
            order("its commit times out");
            awaitPayments();

            FaultRule init = ofProducer(ApiKey.INIT_PRODUCER_ID).everyTime().dropBeforeHandling();
            admin.fenceProducers(List.of(ID)).all().get();
            order("fenced, and the next init times out");
            removeAfterATimeout(init);
            awaitPayments();

            FaultRule offsets =
                    kafka.faults().on(ApiKey.OFFSET_FETCH).everyTime().dropBeforeHandling();
            ofProducer(ApiKey.PRODUCE).answerWith(Errors.TRANSACTION_ABORTABLE);
            order("aborted, and the question for the offsets times out");
            removeAfterATimeout(offsets);
            awaitPayments();

            FaultRule produce = ofProducer(ApiKey.PRODUCE).hold();
            order("the broker restarts");
            produce.awaitHit();
            kafka.stopNode(0);
            produce.remove();
            kafka.startNode(0);
            awaitPayments();

            order("after all faults");
            awaitPayments();
        } finally {
            stop.run();
            application.join();
        }

        assertThat(payments()).containsExactlyElementsOf(expected);
    }

    @Test
    void theProgramEndsIfAPersonMustChangeSomething() {
        ofProducer(ApiKey.INIT_PRODUCER_ID).everyTime().answerWith(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);

        assertThatExceptionOfType(TxnException.class)
                .isThrownBy(after()::run)
                .withMessageContaining("transactional id");
    }

    /** {@return how to stop the program} */
    private Runnable start(Program program) {
        if (program == Program.BEFORE) {
            var before = new PayOrdersWithKafkaProducer(producerProperties(), consumerProperties());
            application = CompletableFuture.runAsync(before::run, task -> new Thread(task).start());
            return () -> before.running = false;
        }
        var after = after();
        application = CompletableFuture.runAsync(after::run, task -> new Thread(task).start());
        return () -> after.running = false;
    }

    private PayOrders after() {
        var settings = ProducerSettings.builder()
                .properties(producerProperties())
                .callTimeout(Duration.ofMillis(TIMEOUT_MILLIS));
        return new PayOrders(settings.build(), consumerProperties());
    }

    /** A request times out after its call, so a second request shows that the program has made the call again. */
    private Map<String, Object> consumerProperties() {
        return Map.of(
                "bootstrap.servers",
                kafka.bootstrapServers(),
                "default.api.timeout.ms",
                TIMEOUT_MILLIS,
                "request.timeout.ms",
                TIMEOUT_MILLIS + 300,
                "heartbeat.interval.ms",
                500,
                "fetch.max.wait.ms",
                50);
    }

    private Map<String, Object> producerProperties() {
        Map<String, Object> properties = new HashMap<>();
        properties.put("bootstrap.servers", kafka.bootstrapServers());
        properties.put("transactional.id", ID);
        properties.put("client.id", ID);
        properties.put("max.block.ms", TIMEOUT_MILLIS);
        properties.put("request.timeout.ms", TIMEOUT_MILLIS + 300);
        return properties;
    }

    private void removeAfterATimeout(FaultRule rule) {
        rule.awaitHits(2);
        rule.remove();
    }

    private Fault ofProducer(ApiKey request) {
        return kafka.faults().on(request).clientId(ID);
    }

    private void order(String order) {
        expected.add("paid " + order);
        kafka.produce("orders", "key", order);
    }

    private void awaitPayments() {
        await().atMost(Duration.ofMinutes(1))
                .until(() -> application.isDone() || payments().containsAll(expected));
        assertThat(application).isNotDone();
    }

    private List<String> payments() {
        return kafka.records("payments").stream().map(TopicRecord::value).toList();
    }
}
