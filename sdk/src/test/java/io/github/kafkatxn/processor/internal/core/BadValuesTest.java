package io.github.kafkatxn.processor.internal.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.processor.internal.core.failure.Fate;
import io.github.kafkatxn.processor.internal.core.failure.Verdict;
import io.github.kafkatxn.processor.internal.rules.FailureRules;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The waits between the attempts of a record that a database rejects. */
class BadValuesTest {
    private final RetryDelays delays = new RetryDelays();
    private FailureRules rules = new FailureRules(3, true, any -> false);

    @ParameterizedTest
    @CsvSource({
        "22001, 0",
        "22P02, 0",
        "23502, 0",
        "23513, 23513",
        "23514, 0",
        "23000, 1048",
        "23000, 4025",
        "HY000, 3819"
    })
    void aBadValueHasItsAttemptsWithoutWaits(String state, int code) {
        assertThat(waitsUntilDeadLetter(state, code)).containsExactly(0L, 0L);
    }

    @ParameterizedTest
    @CsvSource({"23503, 0", "23505, 0", "23506, 23506", "23000, 1062", "23000, 1452", "45000, 1048"})
    void otherViolationsKeepTheirWaitsEvenAfterABadValue(String state, int code) {
        waitsUntilDeadLetter("23514", 0);
        assertThat(waitsUntilDeadLetter(state, code)).containsExactly(10L, 300L);
    }

    @Test
    void furtherAttemptsWait() {
        rules = new FailureRules(5, true, any -> false);
        assertThat(waitsUntilDeadLetter("23514", 0)).containsExactly(0L, 0L, 300L, 640L);
    }

    @Test
    void theBackoffOfTheApplicationApplies() {
        rules = new FailureRules(3, true, any -> false, attempts -> 7);
        assertThat(waitsUntilDeadLetter("23514", 0)).containsExactly(7L, 7L);
    }

    private List<Long> waitsUntilDeadLetter(String state, int code) {
        Exception thrown = new IllegalStateException(new SQLException("rejected", state, code));
        List<Long> millis = new ArrayList<>();
        History history = History.NONE;
        while (rules.judge("order", history, thrown, false) instanceof Verdict.TryAgain again) {
            history = history.after(again);
            millis.add(delays.after(history.failedAttempts(), again).toMillis());
        }
        delays.finished(new Result(List.of(), 0, new Fate.DeadLetter(rules.maxAttempts(), thrown)));
        return millis;
    }
}
