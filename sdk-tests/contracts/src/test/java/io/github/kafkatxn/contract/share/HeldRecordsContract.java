package io.github.kafkatxn.contract.share;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.ShareFixture;
import io.github.kafkatxn.processor.OutageException;
import io.github.kafkatxn.processor.ShareProcessor;
import io.github.kafkatxn.processor.WaitReason;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Records that wait or are slow do not stop the other records of a share group. */
abstract class HeldRecordsContract extends ShareFixture {

    @Test
    void goodRecordsPassARunOfBadOnesThatTheGuardHolds() {
        Topics topics = shareTopics(1);
        feed(topics, 0, 60);

        startShare(
                topics,
                withLongTimeouts(settings(topics)).maxAttempts(1).maxDeadLettersInARow(3),
                (record, outputs) -> {
                    if (record.offset() < 20) {
                        throw new IllegalArgumentException("a bad record");
                    }
                    topics.copy().transform(record, outputs);
                });

        awaitOutputs(topics);
        assertThat(assertEachOnceInAnyOrder(topics)).hasSize(40);
    }

    @Test
    void theStatusNamesARecordThatWaitsWhileLaterOnesAreCommitted() {
        Topics topics = shareTopics(1);
        feed(topics, 0, 30);
        AtomicBoolean outage = new AtomicBoolean(true);
        ProcessorEvents events = new ProcessorEvents();

        ShareProcessor processor =
                startShare(topics, withLongTimeouts(settings(topics)).listener(events), (record, outputs) -> {
                    if (outage.get() && record.offset() % 10 == 2) {
                        throw new OutageException("the system of one tenant is down");
                    }
                    topics.copy().transform(record, outputs);
                });
        whileRunning(processor, () -> events.processed() == 27);

        assertThat(processor.status()).singleElement().satisfies(status -> {
            assertThat(status.partition()).isEqualTo(topics.partition(0));
            assertThat(status.waiting().offset()).isEqualTo(2);
            assertThat(status.waiting().reason()).isEqualTo(WaitReason.OUTAGE);
            assertThat(status.waiting().failure()).contains("one tenant");
        });
        outage.set(false);
        awaitAcknowledged(processor, topics);
        assertThat(assertEachOnceInAnyOrder(topics)).hasSize(30);
    }

    /** The polls for the quick records must not postpone the renewal of the slow one. */
    @Test
    @Tag("exhaustive")
    void quickRecordsPassASlowOneThatKeepsItsLock() {
        Duration lock = Duration.ofSeconds(4);
        Topics topics = shareTopics(1);
        configureGroup(topics, lock);
        feed(topics, 0, 1);
        List<Short> deliveriesOfSlow = new CopyOnWriteArrayList<>();
        CountDownLatch lockHasPassed = new CountDownLatch(1);
        CountDownLatch end = new CountDownLatch(1);
        ProcessorEvents events = new ProcessorEvents();
        ShareProcessor processor = startShare(
                topics, withLongTimeouts(settings(topics)).parallelism(2).listener(events), (record, outputs) -> {
                    if (record.offset() == 0) {
                        deliveriesOfSlow.add(record.deliveryCount().orElseThrow());
                        takeTime(lock.plusSeconds(2));
                        lockHasPassed.countDown();
                        hold(end);
                    }
                    topics.copy().transform(record, outputs);
                });

        do {
            feed(topics, 0, 3);
            whileRunning(processor, () -> events.processed() == topics.fed().size() - 1);
        } while (lockHasPassed.getCount() > 0);
        end.countDown();

        awaitAcknowledged(processor, topics);
        assertEachOnceInAnyOrder(topics);
        assertThat(deliveriesOfSlow).containsExactly((short) 1);
    }

    /** After the quick records, the first instance acquires slow ones that only another instance can start. */
    @Test
    @Tag("exhaustive")
    void anotherInstanceReceivesTheRecordsBehindASlowOne() {
        Topics topics = shareTopics(1);
        feed(topics, 0, 63);
        CountDownLatch slow = new CountDownLatch(1);
        CountDownLatch end = new CountDownLatch(1);
        Set<Short> deliveries = ConcurrentHashMap.newKeySet();
        ProcessorEvents events = new ProcessorEvents();
        ShareProcessor first =
                startShare(topics, withLongTimeouts(settings(topics)).listener(events), (record, outputs) -> {
                    if (record.offset() == 32) {
                        slow.countDown();
                        hold(end);
                    }
                    topics.copy().transform(record, outputs);
                });
        await(slow);

        startShare(topics, withLongTimeouts(settings(topics)).listener(events), (record, outputs) -> {
            deliveries.add(record.deliveryCount().orElseThrow());
            topics.copy().transform(record, outputs);
        });
        whileRunning(first, () -> events.processed() == 62);
        end.countDown();

        awaitAcknowledged(first, topics);
        assertThat(assertEachOnceInAnyOrder(topics)).hasSize(63);
        assertThat(deliveries).isSubsetOf((short) 1, (short) 2);
    }
}
