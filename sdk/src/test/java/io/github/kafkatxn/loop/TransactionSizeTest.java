package io.github.kafkatxn.loop;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.loop.Source.TimeLimit;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.Optional;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.Test;

class TransactionSizeTest {
    private static final TimeLimit LIMIT = new TimeLimit("max.poll.interval.ms", ofSeconds(40));
    private static final TxnError REMOVED = LoopErrors.abortable(Action.ABORT_AND_REPLAY, new CommitFailedException());

    private final TransactionSize size = new TransactionSize(Integer.MAX_VALUE);

    @Test
    void slowWorkGetsAQuarterOfTheLimitBeforeItFails() {
        size.committed(500, ofSeconds(20), LIMIT);

        assertThat(size.limit()).isEqualTo(250);
    }

    @Test
    void quickTransactionsDoubleTheSizeAndSmallOnesDoNotLowerIt() {
        size.threw(8);
        size.committed(4, ofMillis(10), LIMIT);
        assertThat(size.limit()).isEqualTo(8);

        size.committed(1, ofSeconds(5), LIMIT);
        assertThat(size.limit()).isEqualTo(8);
    }

    @Test
    void onlyASlowFailureLowersTheSize() {
        assertThat(failed(500, "a", ofMillis(5), REMOVED)).isEmpty();
        assertThat(size.limit()).isEqualTo(Integer.MAX_VALUE);

        assertThat(failed(500, "a", ofSeconds(500), REMOVED)).isEmpty();
        assertThat(size.limit()).isEqualTo(10);
    }

    @Test
    void aRecordStopsTheLoopAtItsThirdSlowAttemptWhateverHappensInBetween() {
        for (String record : new String[] {"a", "b", "a", "b"}) {
            assertThat(failed(1, record, ofSeconds(50), REMOVED)).isEmpty();
            size.committed(1, ofMillis(5), LIMIT);
        }

        assertThat(failed(1, "a", ofSeconds(50), REMOVED).orElseThrow().message())
                .contains("the record at a has exceeded max.poll.interval.ms=40000", "increase max.poll.interval.ms");
    }

    @Test
    void anOutageOfTheBrokersNeverStopsTheLoop() {
        TxnError timeout = LoopErrors.abortable(Action.ABORT_AND_REPLAY, new TimeoutException());
        for (int attempt = 0; attempt < 10; attempt++) {
            assertThat(failed(1, "a", ofSeconds(50), timeout)).isEmpty();
            assertThat(size.failed(1, "a", ofSeconds(50), ofMillis(1), LIMIT, REMOVED))
                    .isEmpty();
        }
    }

    private Optional<TxnError> failed(int records, String first, Duration work, TxnError error) {
        return size.failed(records, first, work, work, LIMIT, error);
    }
}
