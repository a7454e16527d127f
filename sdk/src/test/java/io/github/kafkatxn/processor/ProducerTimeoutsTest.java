package io.github.kafkatxn.processor;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.result.ErrorClassifier;
import io.github.kafkatxn.result.ErrorClassifier.Condition;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import org.apache.kafka.common.errors.InvalidTxnTimeoutException;
import org.junit.jupiter.api.Test;

class ProducerTimeoutsTest {
    private static final TxnError TOO_LONG =
            ErrorClassifier.classify(Operation.INIT, new InvalidTxnTimeoutException("too long"), Condition.USABLE);

    private final ProducerTimeouts timeouts = new ProducerTimeouts(ProducerSettings.builder()
            .bootstrapServers("localhost:9092")
            .transactionalId("id")
            .transactionTimeout(Duration.ofSeconds(10))
            .callTimeout(Duration.ofSeconds(5))
            .build());

    @Test
    void theLongestTimeoutThatTheBrokersAcceptRemainsAvailable() {
        timeouts.increase();
        timeouts.increase();

        assertThat(timeouts.decreaseIfRejected(TOO_LONG)).isTrue();

        assertThat(timeouts.settings().transactionTimeout()).hasSeconds(20);
        assertThat(timeouts.settings().callTimeout()).hasSeconds(10);
        assertThat(timeouts.increase()).isFalse();
    }

    @Test
    void theConfiguredTimeoutIsNeverDecreased() {
        assertThat(timeouts.decreaseIfRejected(TOO_LONG)).isFalse();
    }
}
