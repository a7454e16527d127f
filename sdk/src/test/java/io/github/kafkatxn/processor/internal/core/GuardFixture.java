package io.github.kafkatxn.processor.internal.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.processor.TransformOrder;
import io.github.kafkatxn.processor.internal.core.failure.Consequence;
import io.github.kafkatxn.processor.internal.core.failure.Fate;
import io.github.kafkatxn.processor.internal.core.failure.RetryOrigin;
import io.github.kafkatxn.processor.internal.core.failure.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Lets records use up their attempts in a core with {@code maxDeadLettersInARow=2}. */
abstract class GuardFixture extends CoreFixture {
    static final byte[] KEY = {1};

    /** The records that have left, and their fates. */
    final List<BufferedRecord> letters = new ArrayList<>();

    final List<Fate.Failed> fates = new ArrayList<>();

    GuardFixture() {
        core = newCore(2, 2);
    }

    /** {@return for each of the next letters, how many whole minutes have passed} Every attempt fails. */
    List<Long> minutesOfLetters(int count) {
        long start = now;
        List<Long> minutes = new ArrayList<>();
        while (minutes.size() < count) {
            assertThat(core.workers().nextTaskAt()).as("the next attempt").isNotEqualTo(Times.NEVER);
            int before = letters.size();
            giveUpNext();
            if (letters.size() > before) {
                minutes.add(Duration.ofNanos(now - start).toMinutes());
            }
        }
        return minutes;
    }

    void pollOtherTopic(int count) {
        PartitionQueue queue = assign("other", PartitionRules.ofRecords(TransformOrder.KEY));
        for (int offset = 0; offset < count; offset++) {
            var input = new ConsumerRecord<byte[], byte[]>("other", 0, offset, null, null);
            core.input().polled(queue, List.of(new BufferedRecord(queue, input)), null, now);
        }
    }

    void pollBlamedRetries(int count) {
        pollRetries("retry", count, FAILURE.getClass().getName());
    }

    void pollRetries(String topic, int count, String ownFailure) {
        PartitionQueue queue = assign(topic, PartitionRules.ofRecords(TransformOrder.KEY));
        for (int offset = 0; offset < count; offset++) {
            var original = new ConsumerRecord<byte[], byte[]>("in", 0, offset, null, null);
            var origin = new RetryOrigin(original, 0, null, ownFailure, topic.equals("replays"));
            var retry = new ConsumerRecord<byte[], byte[]>(topic, 0, offset, null, null);
            core.input().polled(queue, List.of(new BufferedRecord(queue, retry, origin)), null, now);
        }
    }

    void ownFailureWithRecordsBehind(int behind) {
        PartitionQueue queue = assign();
        failOnce(poll(queue, 1 + behind, KEY, null).subList(0, 1));
        poll(assign(), 1);
        transformNext();
    }

    /** Their next attempts are due in a second. */
    void failOnce(List<BufferedRecord> records) {
        records.forEach(record -> failNext(new Verdict.TryAgain(Duration.ofSeconds(1), true), 1));
    }

    List<Boolean> blames() {
        return fates.stream().map(fate -> ((Fate.Retry) fate).ownFailure()).toList();
    }

    void giveUpAll(int attempts) {
        for (int i = 0; i < attempts; i++) {
            giveUpNext();
        }
    }

    void giveUpWithoutRetryTopics(int records) {
        for (int i = 0; i < records; i++) {
            giveUp(core.workers().nextTask(now), new Verdict.GiveUp(1, Verdict.GiveUp.Reason.UNREADABLE, FAILURE));
        }
    }

    BufferedRecord giveUpNext() {
        return giveUpNext(FAILURE);
    }

    BufferedRecord giveUpNext(Exception failure) {
        Task task = core.workers().nextTask(now);
        while (task == null) {
            now = core.workers().nextTaskAt();
            task = core.workers().nextTask(now);
        }
        giveUp(task, failure);
        return task.first;
    }

    void giveUp(Task task, Exception failure) {
        giveUp(task, new Verdict.GiveUp(1, Verdict.GiveUp.Reason.ATTEMPTS, failure));
    }

    void giveUp(Task task, Verdict.GiveUp verdict) {
        if (core.workers().failed(task, verdict, Set.of(), now) instanceof Consequence.Leaves leaves) {
            letters.add(task.first);
            fates.add(leaves.fate());
            core.workers().gaveUp(task, new Result(List.of(new ProducerRecord<>("failed", KEY)), 0, leaves.fate()));
        }
    }
}
