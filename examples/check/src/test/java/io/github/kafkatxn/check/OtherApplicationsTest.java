package io.github.kafkatxn.check;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Applications with other shapes than that of the example. Each ends after any exception, and the check restarts it.
 */
@Tag("exhaustive")
class OtherApplicationsTest {
    @Test
    void theLastInputGetsFaultsToo() throws InterruptedException {
        Application application = instance -> {
            try (var outside =
                    new KafkaProducer<>(instance.producerConfig(), new StringSerializer(), new StringSerializer())) {
                subscribing(
                                input -> {
                                    if (input.value().equals("3")) {
                                        var _ = outside.send(new ProducerRecord<>("out", "outside"));
                                        outside.flush();
                                    }
                                    return copy(input);
                                },
                                "in")
                        .run(instance);
            }
        };

        assertThat(check("ERROR:.*:TXN_OFFSET_COMMIT:1", application))
                .startsWith("NOT_EXACTLY_ONCE")
                .contains("stage3", "outside");
    }

    @Test
    void anOutputMayContainTheOffsetOfItsInput() throws InterruptedException {
        Application application = subscribing(input -> new ProducerRecord<>("out", "id " + input.offset()), "in");

        assertThat(check("ABORTED_INPUT", application)).startsWith("PASSED");
    }

    @Test
    void anApplicationMayReadATopicThatItWrites() throws InterruptedException {
        Application application = subscribing(
                input -> input.topic().equals("in") ? new ProducerRecord<>("middle", input.value()) : copy(input),
                "in",
                "middle");

        assertThat(check("ERROR:stage3:PRODUCE:2", application)).startsWith("PASSED");
    }

    @Test
    void anOutputTopicThatNobodyComparesIsNamed() throws InterruptedException {
        Application application = subscribing(
                input -> input.value().equals("1") ? new ProducerRecord<>("forgotten", "1") : copy(input), "in");

        assertThat(check("ABORTED_INPUT", application)).startsWith("UNDECIDED").contains("[forgotten]");
    }

    @Test
    void anApplicationWithoutAGroupIsNotAccused() throws InterruptedException {
        var partitions = List.of(new TopicPartition("in", 0), new TopicPartition("in", 1));
        Application application = loop(OtherApplicationsTest::copy, consumer -> consumer.assign(partitions));

        assertThat(check("ZOMBIE:stage2:END_TXN:1", application))
                .startsWith("UNDECIDED")
                .contains("not assign");
    }

    @Test
    void anAdminClientMayFenceProducersWithItsOwnId() throws InterruptedException {
        Application application = instance -> {
            try (Admin admin = Admin.create(
                    Map.of("bootstrap.servers", instance.producerConfig().get("bootstrap.servers")))) {
                admin.fenceProducers(List.of("former")).all().get();
            }
            subscribing(OtherApplicationsTest::copy, "in").run(instance);
        };

        assertThat(check("ERROR:stage2:PRODUCE:1", application)).startsWith("PASSED");
    }

    @Test
    void anOutputThatEachRunDropsIsFoundIfItIsExpected() throws InterruptedException {
        var check = new ExactlyOnceCheck("group", "out");
        List.of("1", "2", "3")
                .forEach(value -> check.input("in", "key", value).expect("out", null, value.getBytes(UTF_8)));

        Verdict verdict = check.run(pollLoop(
                inputs -> inputs.filter(input -> !input.value().equals("2")).map(OtherApplicationsTest::copy),
                consumer -> consumer.subscribe(List.of("in"))));

        assertThat(verdict.kind()).as("%s", verdict).isEqualTo(Verdict.Kind.NOT_EXACTLY_ONCE);
        assertThat(verdict.explanation()).endsWith("expected outputs.\nLost: null = \"2\" in out");
    }

    @Test
    void aCountForEachPollIsNotAccused() throws InterruptedException {
        var check = new ExactlyOnceCheck("group", "out");
        List.of("1", "2", "3", "4")
                .forEach(value -> check.input("in", "key", value).expect("out", "count", "1"));

        Verdict verdict = check.run(pollLoop(
                inputs -> Stream.of(new ProducerRecord<>("out", "count", Long.toString(inputs.count()))),
                consumer -> consumer.subscribe(List.of("in"))));

        assertThat(verdict.toString()).startsWith("UNDECIDED").contains("Only with larger polls: \"count\" = \"2\"");
    }

    private static String check(String faults, Application application) throws InterruptedException {
        var check = new ExactlyOnceCheck("group", "out", "middle").only(faults);
        List.of("1", "2", "3").forEach(value -> check.input("in", "key", value));
        return check.run(application).toString();
    }

    private static ProducerRecord<String, String> copy(ConsumerRecord<String, String> input) {
        return new ProducerRecord<>("out", input.value());
    }

    private static Application subscribing(
            Function<ConsumerRecord<String, String>, ProducerRecord<String, String>> transform, String... topics) {
        return loop(transform, consumer -> consumer.subscribe(List.of(topics)));
    }

    private static Application loop(
            Function<ConsumerRecord<String, String>, ProducerRecord<String, String>> transform,
            Consumer<KafkaConsumer<String, String>> begin) {
        return pollLoop(inputs -> inputs.map(transform), begin);
    }

    private static Application pollLoop(
            Function<Stream<ConsumerRecord<String, String>>, Stream<ProducerRecord<String, String>>> transform,
            Consumer<KafkaConsumer<String, String>> begin) {
        return instance -> {
            Map<String, Object> writing = new HashMap<>(instance.producerConfig());
            writing.put("transactional.id", instance.name());
            Map<String, Object> reading = new HashMap<>(instance.consumerConfig());
            reading.putAll(Map.of("group.id", "group", "auto.offset.reset", "earliest"));
            reading.putAll(Map.of("isolation.level", "read_committed", "enable.auto.commit", false));
            try (var producer = new KafkaProducer<>(writing, new StringSerializer(), new StringSerializer());
                    var consumer = new KafkaConsumer<>(reading, new StringDeserializer(), new StringDeserializer())) {
                producer.initTransactions();
                begin.accept(consumer);
                while (instance.isRunning()) {
                    var inputs = consumer.poll(Duration.ofMillis(100));
                    if (!inputs.isEmpty()) {
                        producer.beginTransaction();
                        for (var output : transform
                                .apply(StreamSupport.stream(inputs.spliterator(), false))
                                .toList()) {
                            producer.send(output).get();
                        }
                        producer.sendOffsetsToTransaction(inputs.nextOffsets(), consumer.groupMetadata());
                        producer.commitTransaction();
                    }
                }
            }
        };
    }
}
