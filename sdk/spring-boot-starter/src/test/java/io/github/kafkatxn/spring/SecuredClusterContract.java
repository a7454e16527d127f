package io.github.kafkatxn.spring;

import static io.github.kafkatxn.spring.TestApplications.PAY;
import static io.github.kafkatxn.spring.TestApplications.application;
import static io.github.kafkatxn.spring.TestApplications.awaitState;
import static io.github.kafkatxn.spring.TestApplications.eventually;
import static io.github.kafkatxn.spring.TestApplications.health;
import static io.github.kafkatxn.spring.TestApplications.payments;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.TransactionPool;
import io.github.kafkatxn.result.BatchResult;
import io.github.kafkatxn.result.PreflightProblem;
import io.github.kafkatxn.spring.ProcessorStatus.State;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;

/** The starter on a cluster with SASL and ACLs. The user worker begins without any permission. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class SecuredClusterContract {
    private static final String PREFIX = "kafka-txn.processors.payments.";

    /** {@return the properties of a client of the super user} */
    abstract Map<String, Object> adminConfig();

    /** {@return the Spring properties for the security protocol} */
    abstract String[] protocolProperties();

    abstract int transactionVersion();

    static String login(String user) {
        return "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"%s\" password=\"secret\";"
                .formatted(user);
    }

    @Test
    @SuppressWarnings("unchecked")
    void thePoolAndAProcessorWorkWithTheDocumentedPermissions() throws Exception {
        prepare(
                List.of("orders", "payments"),
                acl(ResourceType.TOPIC, "orders", AclOperation.READ),
                acl(ResourceType.TOPIC, "orders", AclOperation.WRITE),
                acl(ResourceType.TOPIC, "payments", AclOperation.WRITE),
                acl(ResourceType.GROUP, "payments", AclOperation.READ),
                acl(ResourceType.TRANSACTIONAL_ID, "payments", AclOperation.WRITE));

        asWorker(PAY)
                .withPropertyValues("spring.application.name=payments", PREFIX + "output-topics=payments")
                .run(context -> {
                    awaitProblems(context, "WARNING: The topic payments has only one replica");
                    payments(context).restart();
                    TransactionPool<String, String> pool = context.getBean(TransactionPool.class);

                    assertThat(pool.run(
                                    Duration.ofSeconds(60),
                                    batch -> batch.send(new ProducerRecord<>("orders", "a", "1"))))
                            .isInstanceOf(BatchResult.Committed.class);

                    assertThat(awaitCommitted("payments")).containsExactly("paid 1");
                    assertThat(health(context).getStatus()).isEqualTo(Status.UP);
                    eventually().until(() -> health(context, "kafkaTxnBrokers").getStatus(), Status.UP::equals);
                });
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void thePreflightCheckNamesAllMissingAcls(CapturedOutput log) throws Exception {
        prepare(List.of("visible"), acl(ResourceType.TOPIC, "visible", AclOperation.DESCRIBE));
        String[] problems = {
            "ERROR: The principal has no ACL READ for the topic visible",
            "ERROR: The principal has no ACL WRITE for the topic hidden",
            "ERROR: The principal has no ACL READ for the group forbidden",
            "ERROR: The principal has no ACL WRITE for the transactional id forbidden"
        };

        asWorker(reads("visible"))
                .withPropertyValues(PREFIX + "group-id=forbidden", PREFIX + "dead-letter-topic=hidden")
                .run(context -> {
                    awaitProblems(context, problems);
                    payments(context).restart();

                    awaitState(context, State.FAILED);
                    assertThat(health(context).getDetails().get("preflight"))
                            .asString()
                            .contains(problems);
                    assertThat(log).contains(problems);
                });
    }

    @Test
    void thePreflightCheckNamesMissingTopicsAndWrongSettings() throws Exception {
        prepare(
                List.of("own-weak"),
                acl(ResourceType.TOPIC, "own", AclOperation.ALL),
                acl(ResourceType.GROUP, "own", AclOperation.READ),
                acl(ResourceType.TRANSACTIONAL_ID, "own", AclOperation.WRITE));

        asWorker(reads("own-input"))
                .withPropertyValues(
                        PREFIX + "group-id=own",
                        PREFIX + "output-topics=own-output,own-weak",
                        PREFIX + "producer-properties.transaction.timeout.ms=960000")
                .run(context -> awaitProblems(
                        context,
                        "ERROR: The input topic own-input does not exist",
                        "ERROR: The topic own-output does not exist",
                        "ERROR: transaction.timeout.ms=960000 is above transaction.max.timeout.ms",
                        "WARNING: The topic own-weak has only one replica"));
    }

    @Test
    void aWrongLoginIsOneProblem() {
        asWorker(PAY)
                .withPropertyValues("spring.kafka.properties.sasl.jaas.config=" + login("stranger"))
                .run(context -> assertThat(payments(context).preflight())
                        .singleElement()
                        .asString()
                        .contains("ERROR: Cannot check the cluster", "Authentication"));
    }

    /** Waits, because a broker learns of new topics and ACLs a little later. */
    private void awaitProblems(ApplicationContext context, String... problems) {
        List<String> expected = new ArrayList<>(List.of(problems));
        if (transactionVersion() < 2) {
            expected.add("WARNING: The cluster has transaction.version=" + transactionVersion());
        }
        eventually().untilAsserted(() -> {
            List<PreflightProblem> found = payments(context).preflight();
            assertThat(found).hasSameSizeAs(expected);
            expected.forEach(problem -> assertThat(found.toString()).contains(problem));
        });
    }

    private ApplicationContextRunner asWorker(ProcessorDefinition definition) {
        return application(definition)
                .withPropertyValues(protocolProperties())
                .withPropertyValues(
                        "spring.kafka.bootstrap-servers=" + adminConfig().get("bootstrap.servers"),
                        "spring.kafka.properties.sasl.mechanism=PLAIN",
                        "spring.kafka.properties.sasl.jaas.config=" + login("worker"),
                        PREFIX + "producer-properties.transaction.timeout.ms=60000",
                        PREFIX + "auto-startup=false");
    }

    private static ProcessorDefinition reads(String topic) {
        return processor -> processor.on(Topic.of(topic, Serdes::String, Serdes::String), (record, outputs) -> {});
    }

    private void prepare(List<String> topics, AclBinding... acls) throws Exception {
        try (Admin admin = Admin.create(adminConfig())) {
            admin.createAcls(List.of(acls)).all().get();
            admin.createTopics(topics.stream()
                            .map(topic -> new NewTopic(topic, 1, (short) 1))
                            .toList())
                    .all()
                    .get();
        }
    }

    private static AclBinding acl(ResourceType type, String prefix, AclOperation operation) {
        return new AclBinding(
                new ResourcePattern(type, prefix, PatternType.PREFIXED),
                new AccessControlEntry("User:worker", "*", operation, AclPermissionType.ALLOW));
    }

    private List<String> awaitCommitted(String topic) {
        Map<String, Object> config = new HashMap<>(adminConfig());
        config.putAll(
                Map.of("isolation.level", "read_committed", "auto.offset.reset", "earliest", "fetch.max.wait.ms", 20));
        List<String> values = new ArrayList<>();
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(new TopicPartition(topic, 0)));
            eventually()
                    .pollInSameThread()
                    .until(() -> consumer.poll(Duration.ofMillis(100)), records -> !records.isEmpty())
                    .forEach(record -> values.add(record.value()));
        }
        return values;
    }
}
