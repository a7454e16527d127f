package io.github.kafkatxn.contract.support;

import static io.github.kafkatxn.contract.support.Calls.failure;
import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ClusterProbe.helperConfig;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.github.kafkatxn.contract.support.KafkaTarget.BrokerControl;
import io.github.kafkatxn.processor.RecordTransform;
import io.github.kafkatxn.processor.Topic;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Creates the topics of a processor, appends input records and checks the outputs: a read_committed consumer must find
 * each input record exactly once, as an output or as a dead letter.
 */
public abstract class TopicsFixture extends KafkaFixture {

    /**
     * The group and the topics of one processor. The output topic and the dead-letter topic have one partition.
     *
     * @param deadLetters the name of the dead-letter topic
     * @param partitions the number of input partitions
     * @param fed the values of all input records; each begins with its partition, for example {@code 0:0007}
     */
    public record Topics(
            String group,
            Topic<String, String> input,
            Topic<String, String> output,
            String deadLetters,
            int partitions,
            List<String> fed) {

        public Topics(String group, String in, String out, String deadLetters, int partitions) {
            this(group, strings(in), strings(out), deadLetters, partitions, new ArrayList<>());
        }

        /** {@return the name of the input topic} */
        public String in() {
            return input.name();
        }

        /** {@return the name of the output topic} */
        public String out() {
            return output.name();
        }

        public TopicPartition partition(int number) {
            return new TopicPartition(in(), number);
        }

        /** {@return a transform that copies each record to the output} */
        public RecordTransform<String, String> copy() {
            return (record, outputs) -> outputs.send(output, record.key(), record.value());
        }

        /** {@return a transform that sends the key of each record as its value} */
        public RecordTransform<String, String> copyKeys() {
            return (record, outputs) -> outputs.send(output, record.key(), record.key());
        }

        /**
         * {@return a transform that copies each record, but first waits when it receives this value for the first time}
         */
        public RecordTransform<String, String> copyHeldAt(
                String value, CountDownLatch reached, CountDownLatch released) {
            return (record, outputs) -> {
                if (record.value().equals(value) && reached.getCount() > 0) {
                    reached.countDown();
                    hold(released);
                }
                copy().transform(record, outputs);
            };
        }
    }

    public static Topic<String, String> strings(String name) {
        return Topic.of(name, Serdes::String, Serdes::String);
    }

    /** Creates the topics for one processor. The input has two partitions. */
    protected Topics topics() {
        return topics(2);
    }

    protected Topics topics(int partitions) {
        return new Topics(unique("group"), topic("in", partitions), topic("out", 1), topic("dead", 1), partitions);
    }

    /** As {@link #topics(int)}, for a test whose subject needs topics with one replica. */
    protected Topics topicsWithOneReplica(int partitions) {
        return new Topics(
                unique("group"),
                probe().createTopic(unique("in"), partitions, 1),
                probe().createTopic(unique("out"), 1, 1),
                probe().createTopic(unique("dead"), 1, 1),
                partitions);
    }

    /**
     * Commits the start offsets, so that a fault on the first commit of a processor hits a transaction with records.
     */
    protected Topics withCommittedStart(Topics topics) {
        ClusterProbe.commitStart(probe().admin(), topics.group(), topics.in(), topics.partitions());
        return topics;
    }

    /** Appends records to each partition of the input. */
    protected void feedAll(Topics topics, int count) {
        for (int partition = 0; partition < topics.partitions(); partition++) {
            feed(topics, partition, count);
        }
    }

    /** Appends records to a partition of the input. Every tenth record has the same key. */
    public void feed(Topics topics, int partition, int count) {
        append(topics, partition, nextValues(topics, partition, count));
    }

    /** Appends records to a partition of the input. Each has a different key. */
    protected void feedUniqueKeys(Topics topics, int partition, int count) {
        append(topics, partition, nextValues(topics, partition, count), value -> value);
    }

    /** Appends records to each partition, for {@link Topics#copyKeys}. Those at even positions are tombstones. */
    protected void feedWithTombstones(Topics topics, int count) {
        List<ProducerRecord<String, String>> records = new ArrayList<>();
        for (int partition = 0; partition < topics.partitions(); partition++) {
            List<String> keys = nextValues(topics, partition, count);
            for (int i = 0; i < count; i++) {
                records.add(new ProducerRecord<>(topics.in(), partition, keys.get(i), i % 2 == 0 ? null : keys.get(i)));
            }
        }
        append(topics, records);
        topics.fed()
                .subList(topics.fed().size() - records.size(), topics.fed().size())
                .clear();
        records.forEach(record -> topics.fed().add(record.key()));
    }

    private static List<String> nextValues(Topics topics, int partition, int count) {
        String prefix = partition + ":";
        int first = (int)
                topics.fed().stream().filter(value -> value.startsWith(prefix)).count();
        List<String> values = new ArrayList<>();
        for (int i = first; i < first + count; i++) {
            values.add("%d:%04d".formatted(partition, i));
        }
        return values;
    }

    /** Appends records to a partition of the input. The key ends with the last character of the value. */
    public void append(Topics topics, int partition, List<String> values) {
        append(topics, partition, values, TopicsFixture::key);
    }

    public void append(Topics topics, int partition, List<String> values, UnaryOperator<String> key) {
        append(
                topics,
                values.stream()
                        .map(value -> new ProducerRecord<>(topics.in(), partition, key.apply(value), value))
                        .toList());
    }

    /** Appends records to the input, in as few batches as possible. */
    public void append(Topics topics, List<ProducerRecord<String, String>> records) {
        Map<String, Object> config = helperConfig(target().adminConfig());
        // A new leader can reject the first batch and accept the second. It then never accepts the first one.
        config.put("max.in.flight.requests.per.connection", 1);
        config.put("linger.ms", 10_000);
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            List<Future<RecordMetadata>> sent =
                    records.stream().map(producer::send).toList();
            producer.flush();
            assertThat(sent.stream().flatMap(record -> failure(record).stream()))
                    .as("failures of input records")
                    .isEmpty();
        }
        records.forEach(record -> topics.fed().add(record.value()));
    }

    private static String key(String value) {
        return "key" + value.charAt(value.length() - 1);
    }

    /** Creates the input topic after its deletion, and appends 15 new records. */
    protected void createInputAgain(Topics topics) {
        probe().createTopic(topics.in(), 1);
        append(topics, 0, IntStream.range(0, 15).mapToObj("0:n%04d"::formatted).toList());
    }

    /** Appends records to a partition of the input in a transaction, and commits or aborts it. */
    @SuppressWarnings("FutureReturnValueIgnored") // commitTransaction() throws if a record was not sent
    protected void appendInTransaction(Topics topics, int partition, List<String> values, boolean commit) {
        Map<String, Object> config = helperConfig(target().adminConfig());
        config.put("transactional.id", unique("feeder"));
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            producer.beginTransaction();
            values.forEach(value -> producer.send(new ProducerRecord<>(topics.in(), partition, key(value), value)));
            producer.flush();
            if (commit) {
                producer.commitTransaction();
                topics.fed().addAll(values);
            } else {
                producer.abortTransaction();
            }
        }
        probe().awaitNoOpenTransaction(topics.in());
    }

    /** Waits until the group has committed the end of the input. */
    protected void awaitLagZero(Topics topics) {
        eventually("lag of zero")
                .untilAsserted(() ->
                        assertThat(probe().lag(topics.group(), topics.in())).isZero());
    }

    /** Waits until the group has committed the end of the input, and calls {@link #assertEachOnce}. */
    protected void assertExactlyOnce(Topics topics) {
        awaitLagZero(topics);
        assertEachOnce(topics);
    }

    /**
     * Checks that each input record exists once, as an output or as a dead letter, and that the outputs have the order
     * of the input.
     */
    protected void assertEachOnce(Topics topics) {
        List<String> outputs = assertEachOnceInAnyOrder(topics);
        for (int i = 0; i < topics.partitions(); i++) {
            String prefix = i + ":";
            assertThat(outputs.stream().filter(value -> value.startsWith(prefix)))
                    .isSorted();
        }
    }

    /** Checks that each input record exists once, as an output or as a dead letter, and returns the outputs. */
    protected List<String> assertEachOnceInAnyOrder(Topics topics) {
        List<String> outputs = probe().committedValues(topics.out());
        List<String> all = new ArrayList<>(outputs);
        all.addAll(probe().committedValues(topics.deadLetters()));
        assertThat(all).as("outputs and dead letters").containsExactlyInAnyOrderElementsOf(topics.fed());
        return outputs;
    }

    /**
     * Waits until the group has committed the end of the input, and checks that each record has one output, in order.
     */
    protected void assertCopied(Topics topics) {
        assertOutputs(topics, List::of);
    }

    /**
     * Waits until the group has committed the end of the input, and checks that there are no dead letters and that the
     * outputs are complete and in order.
     *
     * @param outputs the outputs of an input value; they begin with that value
     */
    protected void assertOutputs(Topics topics, Function<String, List<String>> outputs) {
        awaitLagZero(topics);
        assertThat(probe().committedValues(topics.deadLetters()))
                .as("dead letters")
                .isEmpty();
        assertOutputsOf(topics.fed(), topics, outputs);
    }

    /** Checks that there are only the outputs of these input values, in the order of each partition. */
    protected void assertOutputsOf(List<String> inputs, Topics topics, Function<String, List<String>> outputs) {
        List<String> committed = probe().committedValues(topics.out());
        for (int partition = 0; partition < topics.partitions(); partition++) {
            String prefix = partition + ":";
            assertThat(committed.stream().filter(value -> value.startsWith(prefix)))
                    .as("outputs of partition %d", partition)
                    .containsExactlyElementsOf(inputs.stream()
                            .filter(value -> value.startsWith(prefix))
                            .flatMap(value -> outputs.apply(value).stream())
                            .toList());
        }
    }

    /**
     * Checks that the outputs are those of all records before the committed offset, and returns the number of these
     * records. The input has one partition and no transactions.
     */
    protected int committedRecords(Topics topics) {
        int records = (int) probe().stableOffset(topics.group(), topics.partition(0));
        assertThat(probe().committedValues(topics.out()))
                .containsExactlyElementsOf(topics.fed().subList(0, records));
        return records;
    }

    /** Waits at most 60 seconds until another thread opens the latch. */
    public static void await(CountDownLatch latch) {
        try {
            hold(latch);
        } catch (InterruptedException e) {
            throw new AssertionError("interrupted", e);
        }
    }

    /** As {@link #await}, for transforms: an interrupt ends the transform. */
    public static void hold(CountDownLatch latch) throws InterruptedException {
        assertThat(latch.await(60, TimeUnit.SECONDS)).as("latch opened in time").isTrue();
    }

    /** Runs an action while all brokers are paused. Skips the test if the target cannot do that. */
    protected void whileBrokersArePaused(Runnable action) {
        Optional<BrokerControl> brokers = target().brokers();
        assumeTrue(brokers.isPresent(), "the target cannot pause its brokers");
        brokers.orElseThrow().pause();
        try {
            action.run();
        } finally {
            brokers.orElseThrow().resume();
        }
    }

    /** {@return a header that the processor has added to a dead letter} */
    public static String header(ConsumerRecord<String, String> dead, String name) {
        Header header = dead.headers().lastHeader("kafkatxn.dead-letter." + name);
        return new String(header.value(), StandardCharsets.UTF_8);
    }
}
