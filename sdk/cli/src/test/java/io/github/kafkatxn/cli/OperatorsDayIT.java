package io.github.kafkatxn.cli;

import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.acl.AclOperation.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.github.kafkatxn.apache.ApacheKafka;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.Topic;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Lives the day of the guide with the packaged jar, on Apache Kafka with SASL. The commands and their output come from
 * that guide, and the ACLs of the operator from security.md. The real output is in {@code target/operators-day.txt}.
 */
@Tag("exhaustive")
class OperatorsDayIT {
    private static final Topic<String, String> ORDERS = Topic.of("orders", Serdes::String, Serdes::String);
    private static final Topic<String, String> PAYMENTS = Topic.of("payments", Serdes::String, Serdes::String);
    private static final Pattern STEP = Pattern.compile("(?m)^\\$ kafka-txn (.*)\n((?:(?!\\$ |```|\n# ).*\n)*)");
    private static final Pattern ACL = Pattern.compile(
            "(?m)^\\| an operator who (\\w+) \\| (topic|group|transactional id) `([^`]+)`.*?\\|(.*?)\\|");
    private static final Pattern TOPIC_ID = Pattern.compile("(?<=\\b\\d-\\d-)[\\w-]{22}");

    @AutoClose
    private final ApacheKafka kafka = ApacheKafka.builder()
            .quickStart()
            .user("service", "service-secret")
            .user("operator", VaultLoginModule.PASSWORD)
            .start();

    @AutoClose
    private final Admin admin = Admin.create(kafka.adminConfig());

    @TempDir
    private Path folder;

    private final String guide =
            Files.readString(Path.of("../docs/command-line.md")).replace("\r", "");
    private final Deque<MatchResult> steps =
            new ArrayDeque<>(STEP.matcher(guide).results().toList());
    private final String group = "--bootstrap-server " + kafka.bootstrapServers()
            + " --command-config client.properties --group payment-service";
    private final String letters = group + " --dead-letter-topic orders-dead";
    private final StringBuilder transcript = new StringBuilder();
    private final StringBuilder expected = new StringBuilder();

    OperatorsDayIT() throws IOException {}

    @Test
    void aWronglyRejectedOrderIsFoundAndReplayed() throws Exception {
        createTopicsAndTheAclsOfTheService();
        login(
                "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"operator\" password=\"wrong-horse\";");
        assertThat(tool("status " + group)
                        .fails(Exit.FAILED, "Authentication failed")
                        .err())
                .doesNotContain("horse");
        login(kafka.clientConfig("operator").get("sasl.jaas.config").toString());
        tool("status " + group).fails(Exit.FAILED, "group payment-service", "ACL");
        tool("letters count " + letters).fails(Exit.FAILED, "topic orders-dead", "authorization");
        grantTheAclsOfAnOperatorWho("looks");

        try (var processor = deploy(false)) {
            order("bob", "200");
            order("carol", "-5");
            order("dave", "ten");
            awaitPosition(processor, 3);
        }
        order("erin", "300");
        step("status");
        step("letters count");
        step("letters list");
        step("letters show");

        try (var processor = deploy(true)) {
            awaitPosition(processor, 4);
            step("letters replay");
            tool("letters discard --all --execute " + letters).fails(Exit.FAILED, "orders-dead-state", "uthoriz");
            grantTheAclsOfAnOperatorWho("replays");
            tool("letters replay --all --execute --replay-topic unused " + letters)
                    .fails(Exit.FAILED, "unused", "uthoriz");
            step("letters replay");
            step("letters discard");
            step("letters list");
            assertPaid("bob", "erin", "carol");
        }

        assertThatAnOpenTransactionIsShown();

        login(VaultLoginModule.class.getName() + " required;");
        String classPath = Jar.FILE
                + File.pathSeparator
                + Path.of("target", "test-classes").toAbsolutePath();
        Jar withModule = Jar.start(
                folder, List.of("-cp", classPath, KafkaTxnCommand.class.getName()), "letters count " + letters);
        assertThat(withModule.finish().ok()).startsWith("0 dead letters");

        Files.writeString(Path.of("target", "operators-day.txt"), transcript);
        assertThat(steps).isEmpty();
        assertThat(withoutTimesAndIds(transcript)).isEqualTo(withoutTimesAndIds(expected));
    }

    /** Runs the next command of the guide. */
    private void step(String command) throws Exception {
        MatchResult step = steps.remove();
        assertThat(step.group(1)).startsWith(command);
        String topicId = admin.describeTopics(Set.of("orders-dead"))
                .allTopicNames()
                .get()
                .get("orders-dead")
                .topicId()
                .toString();
        String line = TOPIC_ID.matcher(step.group(1)).replaceAll(topicId);
        String output =
                tool(line.replace("$LETTERS", letters).replace("$GROUP", group)).ok();
        transcript.append("$ kafka-txn ").append(line).append('\n').append(output.replace("\r", ""));
        expected.append(step.group());
    }

    private static String withoutTimesAndIds(CharSequence text) {
        // The offset in an id depends on how many letters share a transaction.
        return text.toString()
                .replaceAll("\\b\\d-\\d-[\\w-]{22}", "ID")
                .replaceAll("\\d{4}-\\d\\d-\\d\\dT[\\d:.]+Z|\\b\\d{13}\\b|\\b(\\d+m)?\\d+s\\b", "TIME")
                .replaceAll(" +", " ");
    }

    private Run tool(String line) throws Exception {
        return Jar.start(folder, line).finish();
    }

    /** Saves the file as Notepad does. */
    private void login(String jaas) throws IOException {
        Files.writeString(
                folder.resolve("client.properties"),
                "\ufeffsecurity.protocol=SASL_PLAINTEXT\r\nsasl.mechanism=PLAIN\r\nsasl.jaas.config=" + jaas + "\r\n");
    }

    private ExactlyOnceProcessor deploy(boolean paysRefunds) {
        var builder = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "payment-service")
                .deadLetterTopic("orders-dead")
                .replayTopic("payment-service-replays")
                .on(ORDERS, (order, outputs) -> {
                    long cents = Long.parseLong(order.value());
                    if (cents <= 0 && !paysRefunds) {
                        throw new RejectedRecordException("the amount is not positive");
                    }
                    outputs.send(PAYMENTS, order.key(), "paid " + cents);
                });
        kafka.clientConfig("service").forEach(builder::clientProperty);
        ExactlyOnceProcessor processor = builder.build();
        processor.start();
        return processor;
    }

    private void order(String customer, String amount) {
        try (var producer = new KafkaProducer<>(kafka.adminConfig(), new StringSerializer(), new StringSerializer())) {
            Letters.get(producer.send(new ProducerRecord<>("orders", customer, amount)));
        }
    }

    private static void awaitPosition(ExactlyOnceProcessor processor, long offset) {
        eventually().until(() -> processor.positions().getOrDefault(new TopicPartition("orders", 0), 0L) == offset);
    }

    /** The operator may not describe the transactional id of this producer. */
    private void assertThatAnOpenTransactionIsShown() throws Exception {
        Map<String, Object> properties = new HashMap<>(kafka.adminConfig());
        properties.putAll(Map.of("transactional.id", "shop", "transaction.timeout.ms", 600_000));
        try (var producer = new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            producer.beginTransaction();
            Letters.get(producer.send(new ProducerRecord<>("orders", "grace", "300")));

            assertThat(tool("status " + group).ok()).containsPattern("open transaction of producer \\d+ at offset 4");
        }
    }

    private void assertPaid(String... customers) {
        Map<String, Object> properties = new HashMap<>(kafka.adminConfig());
        properties.putAll(Map.of("isolation.level", "read_committed", "auto.offset.reset", "earliest"));
        try (var consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(Set.of(new TopicPartition("payments", 0)));
            List<String> paid = new ArrayList<>();
            eventually().pollInSameThread().untilAsserted(() -> {
                consumer.poll(Duration.ofMillis(100)).forEach(payment -> paid.add(payment.key()));
                assertThat(paid).containsExactly(customers);
            });
        }
    }

    private void createTopicsAndTheAclsOfTheService() {
        Letters.get(admin.createTopics(Stream.of("orders", "payments", "orders-dead", "payment-service-replays")
                        .map(name -> new NewTopic(name, 1, (short) 1))
                        .toList())
                .all());
        grant(List.of(
                acl("service", ResourceType.TOPIC, "orders", READ),
                acl("service", ResourceType.TOPIC, "payment-service-replays", READ),
                acl("service", ResourceType.TOPIC, "payments", WRITE),
                acl("service", ResourceType.TOPIC, "orders-dead", WRITE),
                acl("service", ResourceType.GROUP, "payment-service", READ),
                acl("service", ResourceType.TRANSACTIONAL_ID, "payment-service/", WRITE)));
    }

    private void grantTheAclsOfAnOperatorWho(String task) throws IOException {
        List<AclBinding> acls = new ArrayList<>();
        ACL.matcher(Files.readString(Path.of("../docs/security.md")))
                .results()
                .filter(row -> row.group(1).equals(task))
                .forEach(row -> Pattern.compile("[A-Z]\\w+")
                        .matcher(row.group(4))
                        .results()
                        .forEach(operation -> acls.add(acl(
                                "operator",
                                ResourceType.fromString(row.group(2).replace(' ', '_')),
                                row.group(3),
                                AclOperation.fromString(operation.group().replaceAll("(?<=.)(?=[A-Z])", "_"))))));
        grant(acls);
    }

    private void grant(List<AclBinding> acls) {
        Letters.get(admin.createAcls(acls).all());
        eventually()
                .untilAsserted(() -> assertThat(admin.describeAcls(AclBindingFilter.ANY)
                                .values()
                                .get())
                        .containsAll(acls));
    }

    private static AclBinding acl(String user, ResourceType type, String name, AclOperation operation) {
        return new AclBinding(
                new ResourcePattern(type, name, name.endsWith("/") ? PatternType.PREFIXED : PatternType.LITERAL),
                new AccessControlEntry("User:" + user, "*", operation, AclPermissionType.ALLOW));
    }

    private static ConditionFactory eventually() {
        return await().atMost(Duration.ofMinutes(2));
    }
}
