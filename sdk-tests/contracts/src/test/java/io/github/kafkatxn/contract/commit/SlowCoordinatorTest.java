package io.github.kafkatxn.contract.commit;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.Fault;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.Calls;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.ProcessorListener.Settlement;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.RangeAssignor;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The transaction coordinator does not respond to commits in time. No record is lost or duplicated. */
@Tag("exhaustive")
@OnCluster(REFERENCE)
class SlowCoordinatorTest extends ProcessorFixture {
    /** Each transaction of the record fails, but the record does not become a dead letter. */
    @Test
    void commitsThatNeverArriveRepeatNoTransform() {
        Topics topics = withCommittedStart(topics(1));
        feed(topics, 0, 1);
        ProcessorEvents events = new ProcessorEvents();
        AtomicInteger calls = new AtomicInteger();
        FaultRule lost = cluster().faults().on(ApiKey.END_TXN).everyTime().dropBeforeHandling();

        start(withShortTransactionTimeout(settings(topics, Protocol.CONSUMER, events))
                .maxAttempts(1)
                .on(topics.input(), (record, outputs) -> {
                    calls.incrementAndGet();
                    outputs.send(topics.output(), record.key(), record.value());
                }));
        eventually("a second transaction of the same record")
                .until(() -> events.settlements().contains(Settlement.NOT_COMMITTED));
        lost.remove();

        assertExactlyOnce(topics);
        assertThat(calls).hasValue(1);
        assertThat(events.doubts()).isNotEmpty();
        assertThat(events.deadLetters()).isEmpty();
    }

    /** The coordinator commits the dead letter, but its response is lost. */
    @Test
    void aDeadLetterInDoubtIsWrittenOnce() {
        Topics topics = withCommittedStart(topics(1));
        ProcessorEvents events = new ProcessorEvents();
        FaultRule unanswered = cluster().faults().on(ApiKey.END_TXN).everyTime().dropAfterHandling();
        feed(topics, 0, 1);

        start(withShortTransactionTimeout(settings(topics, Protocol.CONSUMER, events))
                .maxAttempts(1)
                .on(topics.input(), (record, outputs) -> {
                    throw new IllegalStateException("always");
                }));
        eventually("the outcome").until(() -> !events.settlements().isEmpty());
        unanswered.remove();

        awaitLagZero(topics);
        assertThat(events.settlements()).containsExactly(Settlement.COMMITTED);
        eventually("the event of the dead letter")
                .until(() -> !events.deadLetters().isEmpty());
        assertThat(events.deadLetters()).hasSize(1);
        assertThat(probe().committedValues(topics.deadLetters())).containsExactlyElementsOf(topics.fed());
        assertThat(probe().committedValues(topics.out())).isEmpty();
    }

    /**
     * The group gives the partition to another member before the outcome of the commit is known. The other member has
     * to wait until the coordinator has decided, and continues behind the transaction or repeats its records.
     */
    @ParameterizedTest(name = "the coordinator commits: {0}")
    @ValueSource(booleans = {true, false})
    void aPartitionRevokedDuringACommitInDoubtIsProcessedOnce(boolean committed) {
        Topics topics = withCommittedStart(topics(1));
        ProcessorEvents events = new ProcessorEvents();
        Fault end = cluster()
                .faults()
                .on(ApiKey.END_TXN)
                .transactionalId(topics.group() + "/first/0/0")
                .everyTime();
        FaultRule commit = committed ? end.dropAfterHandling() : end.dropBeforeHandling();

        // The range assignor gives the only partition to the member whose id is the first one in order.
        ExactlyOnceProcessor first = start(withShortTransactionTimeout(settings(topics, Protocol.CLASSIC, events))
                .instance("first")
                .consumerProperty("max.poll.interval.ms", 6_000)
                .consumerProperty("client.id", "b")
                .consumerProperty("partition.assignment.strategy", RangeAssignor.class.getName())
                .on(topics.input(), topics.copy()));
        feed(topics, 0, 5);
        commit.awaitHit();
        ProcessorEvents others = new ProcessorEvents();
        start(withShortTransactionTimeout(settings(topics, Protocol.CLASSIC, others))
                .consumerProperty("client.id", "a")
                .on(topics.input(), topics.copy()));
        feed(topics, 0, 5);
        assertExactlyOnce(topics);
        commit.remove();

        feed(topics, 0, 5);
        assertExactlyOnce(topics);
        eventually("records of the other member").until(() -> others.processed() > 0);
        assertThat(first.stopReason()).isEmpty();
    }

    /** One of two partitions moves while the member asks for the offsets. Its new owner commits the same offset. */
    @Test
    void anOffsetOfTheNewOwnerDoesNotHideAnAbortedTransaction() {
        Topics topics = topics(2);
        ProcessorEvents events = new ProcessorEvents();
        ProcessorBuilder<ExactlyOnceProcessor> member = settings(topics, Protocol.CLASSIC, events)
                .producerProperty("transaction.timeout.ms", 4_000)
                .consumerProperty("partition.assignment.strategy", CooperativeStickyAssignor.class.getName())
                .consumerProperty("max.poll.interval.ms", 6_000)
                .on(topics.input(), topics.copy());
        // With this interval, the second records of both partitions share a transaction.
        start(member.instance("first").commitInterval(Duration.ofSeconds(2)));
        feedAll(topics, 1);
        eventually("the first records").until(() -> events.processed() == 2);
        FaultRule lost = cluster().faults().on(ApiKey.END_TXN).everyTime().dropBeforeHandling();
        FaultRule offsets = cluster()
                .faults()
                .on(ApiKey.OFFSET_FETCH)
                .clientId(topics.group() + "/first/admin")
                .everyTime()
                .hold();
        feedAll(topics, 1);
        offsets.awaitHit();
        lost.remove();

        start(member.instance("second"));
        eventually("a commit of the new owner").until(() -> events.processed() > 2);
        offsets.remove();

        feedAll(topics, 1);
        assertExactlyOnce(topics);
    }

    /** Another member commits the offset of one partition, before this member knows that it has lost the partition. */
    @Test
    void aSmallerOffsetOfOnePartitionProvesAnAbortedTransaction() {
        Topics topics = topics(2);
        ProcessorEvents events = new ProcessorEvents();
        CountDownLatch transformed = new CountDownLatch(2);
        start(withShortTransactionTimeout(settings(topics, Protocol.CLASSIC, events))
                .on(topics.input(), (record, outputs) -> {
                    // The other member commits only an offset, so the record of that partition must have no output.
                    if (record.partition() == 1) {
                        topics.copy().transform(record, outputs);
                    }
                    transformed.countDown();
                }));
        probe().awaitCommittedOffset(topics.group(), topics.partition(0), 0);
        probe().awaitCommittedOffset(topics.group(), topics.partition(1), 0);
        FaultRule lost = cluster().faults().on(ApiKey.END_TXN).everyTime().dropBeforeHandling();
        feedAll(topics, 1);
        await(transformed);
        // After the next abort, both records share a transaction.
        int aborts = events.settlements().size();
        eventually("an abort").until(() -> events.settlements().size() > aborts);
        FaultRule offsets =
                cluster().faults().on(ApiKey.OFFSET_FETCH).everyTime().hold();
        offsets.awaitHit();
        lost.remove();

        Map<String, Object> config = new HashMap<>(target().adminConfig());
        config.put("transactional.id", unique("other"));
        try (var other = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            other.initTransactions();
            other.beginTransaction();
            other.sendOffsetsToTransaction(
                    Map.of(topics.partition(0), new OffsetAndMetadata(1)),
                    Calls.groupMetadata(topics.group(), -1, "", Optional.empty()));
            other.commitTransaction();
        }
        offsets.remove();

        eventually("both records").until(() -> events.processed() == 2);
        assertThat(probe().committedValues(topics.out())).containsExactly("1:0000");
    }

    private static ProcessorBuilder<ExactlyOnceProcessor> withShortTransactionTimeout(
            ProcessorBuilder<ExactlyOnceProcessor> settings) {
        return settings.producerProperty("transaction.timeout.ms", 2_000);
    }
}
