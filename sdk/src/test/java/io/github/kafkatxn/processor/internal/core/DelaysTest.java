package io.github.kafkatxn.processor.internal.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.processor.OutageException;
import io.github.kafkatxn.processor.WaitReason;
import io.github.kafkatxn.processor.internal.core.failure.RetryOrigin;
import io.github.kafkatxn.processor.internal.rules.FailureRules;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;

/** The delays that the application chooses. */
class DelaysTest extends CoreFixture {
    private final PartitionQueue queue = assign();

    @Test
    void aRetryHoldsItsPartitionUntilItIsDueWithoutAnOutage() {
        List<BufferedRecord> records = Stream.of(500, 0).map(this::retry).toList();
        core.input().polled(queue, records, null, now);

        assertThat(transformAll()).isEmpty();
        assertThat(core.status().blocker(queue, now))
                .get()
                .extracting(Blocker::reason)
                .isEqualTo(WaitReason.NOT_DUE);
        assertThat(core.workers().hasOutage() || core.workers().delayedRecords() > 0)
                .isFalse();
        assertThat(core.workers().nextTaskAt()).isEqualTo(now + millis(500));
        now = core.workers().nextTaskAt();
        assertThat(transformAll()).isEqualTo(records);
    }

    @Test
    void theBackoffOfTheApplicationIsExactAndLimited() {
        FailureRules rules =
                new FailureRules(5, true, thrown -> false, attempts -> attempts < 3 ? attempts : Long.MAX_VALUE);
        poll(queue, 1);
        List<Long> waits = new ArrayList<>();

        for (int attempt = 0; attempt < 3; attempt++) {
            Task task = core.workers().nextTask(now);
            core.workers().failed(task, rules.judge("record", task.history, FAILURE, false), Set.of(), now);
            waits.add(core.workers().nextTaskAt() - now);
            now = core.workers().nextTaskAt();
        }

        assertThat(waits)
                .containsExactly(millis(1), millis(2), Duration.ofDays(1).toNanos());
    }

    @Test
    void anOutageLastsAtLeastAsLongAsItsExceptionSays() {
        Exception thrown = new IllegalStateException(new OutageException("429", null, Duration.ofSeconds(30)));
        poll(queue, 1);

        failNext(new FailureRules(3, true, any -> false).judge("record", History.NONE, thrown, false), 0);

        assertThat(core.workers().nextTaskAt() - now).isEqualTo(millis(30_000));
    }

    private BufferedRecord retry(int dueInMillis) {
        ConsumerRecord<byte[], byte[]> input = new ConsumerRecord<>("retry", 0, 0, null, null);
        return new BufferedRecord(queue, input, new RetryOrigin(input, now + millis(dueInMillis), null, null, false));
    }
}
