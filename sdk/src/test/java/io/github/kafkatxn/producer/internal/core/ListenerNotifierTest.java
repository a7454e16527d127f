package io.github.kafkatxn.producer.internal.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.github.kafkatxn.producer.TransactionListener;
import io.github.kafkatxn.producer.TransactionListener.Outcome;
import io.github.kafkatxn.producer.TransactionStats;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ListenerNotifierTest {
    private final List<String> events = new ArrayList<>();

    @Test
    void aListenerThatThrowsAffectsNeitherTheTransactionNorOtherListeners() {
        ListenerNotifier notifier = new ListenerNotifier(
                "id",
                List.of(
                        new ThrowingListener(new IllegalStateException("exception")),
                        new ThrowingListener(new NoClassDefFoundError("error")),
                        new RecordingListener()));
        TxnError error = UsageErrors.ended(Operation.COMMIT);

        assertThatCode(() -> {
                    notifier.begin();
                    notifier.retry(Operation.COMMIT, new IllegalStateException());
                    notifier.inDoubt(error);
                    notifier.end(Outcome.COMMITTED, new TransactionStats(1, Duration.ofMillis(3)), null);
                    notifier.end(Outcome.ABORTED, new TransactionStats(1, Duration.ofMillis(3)), error);
                })
                .doesNotThrowAnyException();

        assertThat(events)
                .containsExactly(
                        "id begin", "id retry commit", "id inDoubt", "id COMMITTED 1 false", "id ABORTED 1 true");
    }

    @Test
    void allMethodsOfAListenerAreOptional() {
        ListenerNotifier notifier = new ListenerNotifier("id", List.of(new TransactionListener() {}));

        assertThatCode(() -> {
                    notifier.begin();
                    notifier.retry(Operation.COMMIT, new IllegalStateException());
                    notifier.inDoubt(UsageErrors.ended(Operation.COMMIT));
                    notifier.end(Outcome.ABANDONED, new TransactionStats(0, Duration.ZERO), null);
                })
                .doesNotThrowAnyException();
    }

    private final class RecordingListener implements TransactionListener {
        @Override
        public void onBegin(String id) {
            events.add(id + " begin");
        }

        @Override
        public void onEnd(String id, Outcome outcome, TransactionStats stats, Optional<TxnError> error) {
            events.add(id + " " + outcome + " " + stats.records() + " " + error.isPresent());
        }

        @Override
        public void onInDoubt(String id, TxnError error) {
            events.add(id + " inDoubt");
        }

        @Override
        public void onRetry(String id, Operation operation, Throwable cause) {
            events.add(id + " retry " + operation);
        }
    }

    /** Throws the same exception or error from every method. */
    private record ThrowingListener(Throwable failure) implements TransactionListener {
        @Override
        public void onBegin(String id) {
            fail();
        }

        @Override
        public void onEnd(String id, Outcome outcome, TransactionStats stats, Optional<TxnError> error) {
            fail();
        }

        @Override
        public void onInDoubt(String id, TxnError error) {
            fail();
        }

        @Override
        public void onRetry(String id, Operation operation, Throwable cause) {
            fail();
        }

        private void fail() {
            if (failure instanceof Error error) {
                throw error;
            }
            throw (RuntimeException) failure;
        }
    }
}
