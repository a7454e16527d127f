package io.github.kafkatxn.loop;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.loop.Source.TimeLimit;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.Optional;
import java.util.SplittableRandom;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TransactionSizeTest {
    private static final TimeLimit LIMIT = new TimeLimit("max.poll.interval.ms", ofSeconds(40));
    private static final TxnError REMOVED = LoopErrors.abortable(Action.ABORT_AND_REPLAY, new CommitFailedException());

    private final TransactionSize size = new TransactionSize(Integer.MAX_VALUE, LoopForm.LISTS);

    @Test
    void slowWorkGetsAQuarterOfTheLimitBeforeItFails() {
        committed(500, ofSeconds(20));

        assertThat(size.limit()).isEqualTo(250);
    }

    @ParameterizedTest
    @CsvSource({"SHARE_GROUP, 0", "LISTS, 10"})
    void recordsOfUnevenTimesRarelyExceedTheLimit(LoopForm form, int mostOverruns) {
        TransactionSize uneven = new TransactionSize(500, form);
        SplittableRandom random = new SplittableRandom(1);
        int overruns = 0;
        for (int transaction = 0; transaction < 2000; transaction++) {
            int records = transaction == 0 ? 1 : uneven.limit();
            Duration work = ofMillis(random.longs(records, 6_000, 26_000).sum());
            if (work.compareTo(LIMIT.duration()) < 0) {
                uneven.committed(records, work, work, LIMIT);
            } else {
                overruns++;
                uneven.failed(records, "a", work, work, LIMIT, REMOVED);
            }
        }

        assertThat(overruns).as("seed 1").isLessThanOrEqualTo(mostOverruns);
    }

    @Test
    void aFewSlowRecordsLimitTheNextBurst() {
        committed(1, ofMillis(1200));
        committed(5, ofSeconds(1));

        assertThat(size.limit()).isBetween(49, 50);
    }

    @Test
    void anExceptionHalvesTheSizeUnlessItsRecordWasAloneAndEachCommitDoublesIt() {
        size.codeFailed(200);
        size.codeFailed(1);
        committed(1, ofMillis(1));
        assertThat(size.limit()).isEqualTo(100);

        committed(100, ofMillis(1));
        assertThat(size.limit()).isEqualTo(200);
    }

    @Test
    void slowCommitsDoNotLowerTheSize() {
        size.committed(2, ofSeconds(11), ofMillis(1), LIMIT);

        assertThat(size.limit()).isGreaterThan(500);
    }

    @ParameterizedTest
    @CsvSource({"1, 6", "2, 9", "2, 11", "1, 11", "3, 20"})
    void aFixedCostForEachCallDoesNotKeepTheTransactionsSmall(int first, int seconds) {
        committed(400, ofMillis(10));
        committed(first, ofSeconds(seconds));

        for (int transaction = 0; transaction < 6; transaction++) {
            committed(Math.min(500, size.limit()), ofSeconds(seconds));
        }

        assertThat(size.limit()).isGreaterThanOrEqualTo(500);
    }

    @ParameterizedTest
    @CsvSource({"0, 200", "0, 11000", "0, 25000", "8000, 100", "14000, 1000"})
    void theSearchForAFixedCostStaysWithinTheLimit(long ofCall, long ofRecord) {
        int records = 1;
        for (int transaction = 0; transaction < 50; transaction++) {
            Duration work = ofMillis(ofCall + records * ofRecord);
            assertThat(work).isLessThanOrEqualTo(ofSeconds(30));
            committed(records, work);
            records = size.limit();
        }
    }

    @Test
    void afterASlowFailureTheSizeDoublesUntilTheBrokersNeedHalfOfTheLimit() {
        size.failed(400, "a", ofSeconds(40), ofMillis(1), LIMIT, REMOVED);
        size.committed(100, ofSeconds(1), ofMillis(1), LIMIT);
        assertThat(size.limit()).isEqualTo(200);

        size.committed(200, ofSeconds(20), ofMillis(1), LIMIT);
        assertThat(size.limit()).isEqualTo(201);
    }

    @Test
    void onlyATimeoutLowersTheSize() {
        assertThat(failed(500, "a", ofSeconds(11), REMOVED)).isEmpty();
        assertThat(size.limit()).isEqualTo(Integer.MAX_VALUE);

        assertThat(failed(500, "a", ofSeconds(500), REMOVED)).isEmpty();
        assertThat(size.limit()).isEqualTo(10);
    }

    @Test
    void aRecordStopsTheLoopAtItsThirdSlowAttemptWhateverHappensInBetween() {
        for (String record : new String[] {"a", "b", "a", "b"}) {
            assertThat(failed(1, record, ofSeconds(50), REMOVED)).isEmpty();
            committed(1, ofMillis(5));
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

    private void committed(int records, Duration work) {
        size.committed(records, work, work, LIMIT);
    }
}
