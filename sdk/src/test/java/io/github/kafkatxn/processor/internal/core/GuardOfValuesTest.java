package io.github.kafkatxn.processor.internal.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.processor.internal.core.failure.Verdict;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A tombstone says nothing about the deserializer of the values. Each character is a record: {@code V} fails in that
 * deserializer, {@code F} fails elsewhere, {@code +} succeeds with a value, and {@code -} succeeds as a tombstone.
 */
class GuardOfValuesTest extends GuardFixture {
    private int maxAttempts = 1;

    @ParameterizedTest
    @CsvSource({
        "VVV-V-V-V-, VV",
        "-V-V-V-V-, VV",
        "---V---, V",
        "VVV-V-+, VVVV",
        "VV+VV+VV, VVVVVV",
        "FFF-FF-FF, FFFFFFF",
        "VVV-FFF, VVFF",
        "FF-VVV, FFVV",
        "VFVFVF, VF",
        "V-VFF, VVF"
    })
    void onlyTheseRecordsLeave(String records, String expected) {
        receive(records);

        assertThat(left()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"VVVVVV---, 2", "VVVVVV+++, 6", "FFFFFF---, 6", "VVVFFF+, 4"})
    void aSuccessBetweenTwoAttemptsVouchesOnlyForWhatItHasPassed(String records, int expected) {
        maxAttempts = 2;

        receive(records);
        runFor(Duration.ofSeconds(10));

        assertThat(letters).hasSize(expected);
    }

    @ParameterizedTest
    @CsvSource({"VVVVVVVV, -", "VFVFVFVF, ''"})
    void aTimedReleaseAddsTheLimit(String records, String meanwhile) {
        receive(records);
        runFor(Duration.ofSeconds(50));
        receive(meanwhile);
        assertThat(letters).hasSize(2);

        runFor(Duration.ofSeconds(20));

        assertThat(letters).hasSize(4);
    }

    @Test
    void tombstonesOfOtherTopicsAndOfRetryAndReplayTopicsFreeNoValue() {
        receive("VVVV");

        pollOtherTopic(2);
        pollRetries("retry", 2, null);
        pollRetries("replays", 2, null);
        runFor(Duration.ofSeconds(10));

        assertThat(letters).hasSize(2);
    }

    /** A deserializer that exceeds the timeout of the attempt sends its record to a retry topic. */
    @Test
    void aMoveCarriesNoBlameIfOnlyTombstonesHaveSucceeded() {
        core = newCore(2, 2, false, "retry");

        receive("-V-F+V");

        assertThat(blames()).containsExactly(false, true, true);
    }

    @Test
    void aRecordWhoseFailureChangesWaitsOnceAndIsReleased() {
        receive("FF");
        byte[] value = {'F'};
        poll(assign(), 1, null, value);
        for (char kind : "FVFVF".toCharArray()) {
            value[0] = (byte) kind;
            runFor(Duration.ofSeconds(10));
            assertThat(core.workers().suspendedRecords()).isOne();
        }

        runFor(Duration.ofSeconds(30));

        assertThat(letters).hasSize(3);
        assertThat(core.workers().suspendedRecords()).isZero();
    }

    /** Each record has a partition of its own. */
    private void receive(String records) {
        for (int i = 0; i < records.length(); i++) {
            char kind = records.charAt(i);
            poll(assign(), 1, null, kind == '-' ? null : new byte[] {(byte) kind});
            runFor(Duration.ofMillis(20));
        }
    }

    private void runFor(Duration time) {
        for (long end = now + time.toNanos(); now < end; now += millis(1)) {
            Task task = core.workers().nextTask(now);
            if (task != null) {
                attempt(task);
            }
        }
    }

    private void attempt(Task task) {
        byte[] value = task.first.original().value();
        if (value == null || value[0] == '+') {
            core.workers().transformed(task, outputs(1));
            return;
        }
        if (value[0] == 'V') {
            core.workers().valueFailed(task);
        }
        if (task.history.failedAttempts() + 1 < maxAttempts) {
            core.workers().failed(task, new Verdict.TryAgain(Duration.ofSeconds(1), true), Set.of(), now);
        } else {
            giveUp(task, FAILURE);
        }
    }

    private String left() {
        StringBuilder kinds = new StringBuilder();
        letters.forEach(letter -> kinds.append((char) letter.input.value()[0]));
        return kinds.toString();
    }
}
