package io.github.kafkatxn.contract.support;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ClusterProbe.helperConfig;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.RecordTransform;
import io.github.kafkatxn.processor.ShareProcessor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Settings and assertions for the tests of {@link ShareProcessor}. */
public abstract class ShareFixture extends ProcessorFixture {
    public static final Duration SHORT_LOCK = Duration.ofSeconds(2);

    /** Creates topics and configures a share group. Its acquisition locks last longer than a test. */
    protected Topics shareTopics(int partitions) {
        Topics topics = topics(partitions);
        configureGroup(topics, Duration.ofMinutes(1));
        return withLedgerIfUsed(topics);
    }

    /** {@return whether the topics of a test include a ledger, and its processors use it} */
    protected boolean usesLedger() {
        return false;
    }

    protected TestLedger ledger(Topics topics) {
        return new TestLedger(target(), probe(), topics);
    }

    protected Topics withLedgerIfUsed(Topics topics) {
        if (usesLedger()) {
            ledger(topics).create();
        }
        return topics;
    }

    /**
     * Creates topics with one input partition, and a share group whose acquisition locks end after {@link #SHORT_LOCK}.
     * The group then delivers the records again.
     */
    protected Topics shareTopicsWithShortLocks() {
        return shareTopicsWithShortLocks(1);
    }

    protected Topics shareTopicsWithShortLocks(int partitions) {
        Topics topics = topics(partitions);
        configureGroup(topics, SHORT_LOCK);
        return withLedgerIfUsed(topics);
    }

    /** The group starts at the first record and does not deliver aborted records. */
    protected void configureGroup(Topics topics, Duration lock) {
        configure(
                topics,
                Map.of(
                        "share.auto.offset.reset",
                        "earliest",
                        "share.isolation.level",
                        "read_committed",
                        "share.delivery.count.limit",
                        "5",
                        "share.record.lock.duration.ms",
                        Long.toString(lock.toMillis())));
    }

    public void configure(Topics topics, Map<String, String> configs) {
        probe().configure(ConfigResource.Type.GROUP, topics.group(), configs);
    }

    /** The processor replaces a producer after 3 seconds without a response. */
    public static ProcessorBuilder<ShareProcessor> withShortTransactionTimeout(
            ProcessorBuilder<ShareProcessor> settings) {
        return settings.producerProperty("transaction.timeout.ms", 3_000)
                .producerProperty("max.block.ms", 500)
                .producerProperty("request.timeout.ms", 400)
                .producerProperty("delivery.timeout.ms", 900);
    }

    /** Begins to build a processor with short timeouts, a dead-letter topic and {@code atLeastOnce()}. */
    public ProcessorBuilder<ShareProcessor> settings(Topics topics) {
        return exactlyOnceOnly(topics).atLeastOnce();
    }

    /** As {@link #settings(Topics)}, but without {@code atLeastOnce()}. */
    protected ProcessorBuilder<ShareProcessor> exactlyOnceOnly(Topics topics) {
        return usesLedger() ? builder(topics).ledgerTopicPrefix(ledger(topics).prefix()) : builder(topics);
    }

    /** As {@link #settings(Topics)}, but never with a ledger. */
    protected ProcessorBuilder<ShareProcessor> withoutLedger(Topics topics) {
        return builder(topics).atLeastOnce();
    }

    private ProcessorBuilder<ShareProcessor> builder(Topics topics) {
        return withShortTimeouts(ShareProcessor.builder(bootstrapServers(), topics.group()))
                .deadLetterTopic(topics.deadLetters());
    }

    public ShareProcessor startShare(
            Topics topics, ProcessorBuilder<ShareProcessor> settings, RecordTransform<String, String> transform) {
        return start(settings.on(topics.input(), transform));
    }

    /**
     * {@return a transform that runs for one record at a time} With a high {@code parallelism}, a lane then acquires
     * many records in its first poll, although they are slow.
     */
    public static RecordTransform<String, String> oneAtATime(RecordTransform<String, String> transform) {
        Semaphore turn = new Semaphore(1, true);
        return (record, outputs) -> {
            turn.acquire();
            try {
                transform.transform(record, outputs);
            } finally {
                turn.release();
            }
        };
    }

    /** Waits until the group has acknowledged all records of partition 0. */
    protected void awaitAcknowledged(ShareProcessor processor, Topics topics) {
        whileRunning(
                processor,
                () -> processor.guarantee().isPresent() && ledger(topics).isInputFinished());
    }

    /** Waits until there are as many committed outputs and dead letters as input records. */
    public void awaitOutputs(Topics topics) {
        // A request for the end offsets takes less time than reading the records, so it comes first.
        eventually("as many outputs and dead letters as inputs")
                .until(() -> probe().logEnd(topics.out()) + probe().logEnd(topics.deadLetters())
                        >= topics.fed().size());
        eventually("the commit of all outputs and dead letters")
                .until(() -> probe().committedValues(topics.out()).size()
                                + probe().committedValues(topics.deadLetters()).size()
                        >= topics.fed().size());
    }

    /**
     * Checks that each input record has exactly one output or dead letter, and that the group does not deliver it
     * again: a new consumer receives only new records.
     */
    protected void assertAllDone(Topics topics) {
        awaitOutputs(topics);
        assertEachOnceInAnyOrder(topics);
        closeProcessors();
        List<String> all = List.copyOf(topics.fed());
        for (int partition = 0; partition < topics.partitions(); partition++) {
            append(topics, partition, List.of("later"));
        }
        List<String> delivered = new ArrayList<>();
        consume(topics, record -> delivered.add(record.value()), topics.partitions());
        assertThat(delivered).containsOnly("later");
        topics.fed().retainAll(all);
    }

    /** Receives records with a plain share consumer and releases them, until it has received this many. */
    protected void consume(Topics topics, Consumer<ConsumerRecord<String, String>> action, int count) {
        Map<String, Object> properties = helperConfig(target().adminConfig());
        properties.put("group.id", topics.group());
        properties.put("share.acknowledgement.mode", "explicit");
        AtomicInteger received = new AtomicInteger();
        try (KafkaShareConsumer<String, String> consumer =
                new KafkaShareConsumer<>(properties, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topics.in()));
            eventually("records").pollInSameThread().until(() -> {
                for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(100))) {
                    action.accept(record);
                    consumer.acknowledge(record, AcknowledgeType.RELEASE);
                    received.incrementAndGet();
                }
                return received.get() >= count;
            });
            consumer.commitSync();
        }
    }
}
