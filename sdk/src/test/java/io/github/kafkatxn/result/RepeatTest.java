package io.github.kafkatxn.result;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.result.ErrorClassifier.Condition;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class RepeatTest {
    private static final TxnResult<String> AGAIN = ofCommit(new TimeoutException());

    private final AtomicInteger calls = new AtomicInteger();

    @Test
    void callsAgainUntilTheCallSucceeds() {
        TxnResult<String> done = TxnResult.success("done");

        assertThat(TxnResult.repeat(returning(List.of(AGAIN, AGAIN, done)), () -> true))
                .isSameAs(done);
        assertThat(calls).hasValue(3);
    }

    @Test
    void returnsAnyOtherActionAtOnce() {
        TxnResult<String> fenced = ofCommit(new ProducerFencedException(""));

        assertThat(TxnResult.repeat(returning(List.of(AGAIN, fenced)), () -> true))
                .isSameAs(fenced);
    }

    /** A program that stops must still commit its last transaction. */
    @Test
    void callsOnceAlthoughTheCallerDoesNotKeepTrying() {
        assertThat(TxnResult.repeat(returning(List.of(AGAIN)), () -> false)).isSameAs(AGAIN);
        assertThat(calls).hasValue(1);
    }

    @Test
    void anInterruptDoesNotPreventTheFirstCallAndKeepsItsFlag() {
        Thread.currentThread().interrupt();

        TxnResult<String> result = TxnResult.repeat(returning(List.of(AGAIN)), () -> true);

        assertThat(Thread.interrupted()).isTrue();
        assertThat(result).isSameAs(AGAIN);
    }

    /** The calls return at once, so the thread can only wait in a pause. */
    @Test
    void pausesBetweenTheCallsUntilAnInterrupt() throws InterruptedException {
        List<Object> seen = new ArrayList<>();
        Thread thread = new Thread(() -> {
            seen.add(TxnResult.repeat(() -> AGAIN, () -> true));
            seen.add(Thread.interrupted());
        });
        thread.setDaemon(true);
        thread.start();
        while (thread.getState() != Thread.State.TIMED_WAITING) {
            thread.join(1);
        }
        thread.interrupt();
        thread.join();

        assertThat(seen).containsExactly(AGAIN, true);
    }

    private Supplier<TxnResult<String>> returning(List<TxnResult<String>> results) {
        return () -> results.get(calls.getAndIncrement());
    }

    private static TxnResult<String> ofCommit(Exception thrown) {
        return TxnResult.failure(ErrorClassifier.classify(Operation.COMMIT, thrown, Condition.COMPLETING));
    }
}
