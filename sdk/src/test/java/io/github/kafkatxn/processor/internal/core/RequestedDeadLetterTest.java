package io.github.kafkatxn.processor.internal.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.processor.internal.core.failure.Verdict;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** A transform meets an outage. An operator may have asked for the dead letter of its record during that attempt. */
class RequestedDeadLetterTest extends CoreFixture {
    private static final Verdict LONG_OUTAGE = new Verdict.Outage(FAILURE, Duration.ofHours(1), false);

    private final BufferedRecord record = poll(assign(), 1).getFirst();
    private final Task attempt = core.workers().nextTask(now);

    @Test
    void theDeadLetterDoesNotWaitForTheOutage() {
        assertThat(core.status().requestDeadLetter(record)).isTrue();

        core.workers().failed(attempt, LONG_OUTAGE, Set.of(), now);

        assertThat(core.workers().hasOutage()).isFalse();
        Task next = core.workers().nextTask(now);
        assertThat(next.records()).containsExactly(record);
        assertThat(next.history.unwanted()).isTrue();
    }

    @Test
    void withoutARequestTheRecordWaits() {
        core.workers().failed(attempt, LONG_OUTAGE, Set.of(), now);

        assertThat(core.workers().hasOutage()).isTrue();
        assertThat(core.workers().nextTask(now)).isNull();
    }
}
