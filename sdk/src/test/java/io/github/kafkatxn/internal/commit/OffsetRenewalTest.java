package io.github.kafkatxn.internal.commit;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.internal.commit.OffsetRenewal.Schedule;
import java.util.Optional;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.Test;

class OffsetRenewalTest {
    /** The clock overflows during each test. */
    private static final long ASSIGNED_AT = Long.MAX_VALUE - 1;

    private static final OffsetAndMetadata STABLE = new OffsetAndMetadata(5, Optional.of(2), "of another member");
    private static final OffsetAndMetadata OWN = new OffsetAndMetadata(9, Optional.of(3), "of this member");

    private final OffsetRenewal renewal = new OffsetRenewal(Schedule.DEFAULT, ASSIGNED_AT);

    @Test
    void theStableOffsetIsDueAMinuteAfterTheAssignment() {
        assertThat(renewal.offset()).isNull();

        renewal.readStable(STABLE);

        assertThat(renewal.offset()).isEqualTo(STABLE);
        assertDueAtMinute(1);
    }

    @Test
    void aCommittedOffsetIsDueAnHourLater() {
        renewal.readStable(STABLE);
        renewal.committed(OWN, minute(7));

        assertThat(renewal.offset()).isEqualTo(OWN);
        assertDueAtMinute(67);
    }

    @Test
    void aNewOffsetIsDueAtOnceAfterAnAbort() {
        renewal.committed(OWN, minute(7));

        renewal.aborted();

        assertDueAtMinute(7);
    }

    /** The offset itself can be the cause of the abort, for example if its topic is deleted. */
    @Test
    void anAbortAfterARenewalOrAfterItsAttemptChangesNothing() {
        renewal.committed(OWN, minute(7));
        renewal.postpone(minute(8));
        renewal.aborted();
        assertDueAtMinute(9);

        renewal.committed(OWN, minute(9));
        renewal.aborted();
        assertDueAtMinute(69);
    }

    @Test
    void aLateAnswerDoesNotReplaceACommittedOffset() {
        renewal.committed(OWN, minute(0));
        renewal.readStable(STABLE);

        assertThat(renewal.offset()).isEqualTo(OWN);
    }

    @Test
    void aPostponedRenewalIsDueAMinuteLater() {
        renewal.postpone(minute(3));

        assertDueAtMinute(4);
    }

    private void assertDueAtMinute(int minute) {
        assertThat(renewal.dueAt()).isEqualTo(minute(minute));
        assertThat(renewal.isDue(ASSIGNED_AT)).isFalse();
        assertThat(renewal.isDue(minute(minute) - 1)).isFalse();
        assertThat(renewal.isDue(minute(minute))).isTrue();
    }

    private static long minute(int minute) {
        return ASSIGNED_AT + MINUTES.toNanos(minute);
    }
}
