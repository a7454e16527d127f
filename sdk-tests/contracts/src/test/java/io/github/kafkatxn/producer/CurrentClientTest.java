package io.github.kafkatxn.producer;

import static io.github.kafkatxn.contract.support.Calls.retry;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProducerFixture;
import io.github.kafkatxn.result.Action;
import java.lang.reflect.Field;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * The producer reports the work of a new client to its {@link ReplacementPauses}. A pause is random, so these tests ask
 * for the next one instead of measuring it.
 */
@OnCluster(REFERENCE)
class CurrentClientTest extends ProducerFixture {
    private TransactionalProducer<String, String> producer;

    @BeforeEach
    void replaceTheClient() {
        producer = recreate(ready(settings()));
    }

    @Test
    void aClientThatIsFencedBeforeItsFirstCommitIsReplacedAfterAPause() throws ReflectiveOperationException {
        failByFencing();

        assertThat(nextPause()).isPositive();
    }

    @Test
    void aClientThatIsFencedAfterACommitIsReplacedAtOnce() throws ReflectiveOperationException {
        commitRecord(producer, topic("out"), "a");
        failByFencing();

        assertThat(nextPause()).isZero();
    }

    private void failByFencing() {
        var transaction = beginWithRecord(producer, topic("out"), "fenced");
        ready(producer.settings().toBuilder());
        assertThat(retry(transaction::commit).action()).contains(Action.RECREATE);
    }

    private Duration nextPause() throws ReflectiveOperationException {
        Field state = TransactionalProducer.class.getDeclaredField("state");
        state.setAccessible(true);
        return ((ApplicationState) state.get(producer)).pauses.next(Duration.ofMinutes(1));
    }
}
