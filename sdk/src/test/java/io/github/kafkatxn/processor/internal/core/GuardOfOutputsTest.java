package io.github.kafkatxn.processor.internal.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.processor.internal.core.failure.Verdict;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The {@link DeadLetterGuard} after a topic has refused an output, or a move to a retry topic. */
class GuardOfOutputsTest extends GuardFixture {
    @Test
    void onlyTheCommitOfAGoodRecordEndsARunOfRejectedOutputs() {
        List<BufferedRecord> records = rejectOutputs(5);
        giveUpAll(5);
        assertThat(commit().records()).isEqualTo(records.subList(0, 2));
        poll(assign(), 1);
        transformNext();
        assertThat(core.workers().suspendedRecords()).isEqualTo(3);

        commit();

        assertThat(transformAll()).isEqualTo(records.subList(2, 5));
    }

    @Test
    void rejectedOutputsAndFailedTransformsShareTheLimit() {
        List<BufferedRecord> rejected = rejectOutputs(2);
        giveUpAll(2);
        poll(assign(), 2);

        giveUpAll(2);

        assertThat(letters).isEqualTo(rejected);
    }

    @Test
    void aCommittedRecordVouchesOnlyForTheLimit() {
        failOnce(rejectOutputs(7));
        poll(assign(), 1);
        transformNext();
        commit();

        giveUpAll(7);

        assertThat(letters).as("two have outlasted the commit, and two count").hasSize(4);
    }

    @Test
    void rejectedOutputsCountTowardsFourTimesTheLimit() {
        core = newCore(1, 2, false, "retry");
        ownFailureWithRecordsBehind(8);
        commit();
        failOnce(rejectOutputs(2));
        poll(assign(), 2);
        giveUpAll(2);
        // The own failure is due first. It waits again, so that the rejected records leave before its heirs.
        failNext(new Verdict.TryAgain(Duration.ofSeconds(5), true), 0);
        now += millis(1_000);
        giveUpWithoutRetryTopics(2);
        fates.clear();

        giveUpAll(9);

        assertThat(blames())
                .filteredOn(blamed -> blamed)
                .as("the own failure, and four heirs")
                .hasSize(5);
    }

    @Test
    void aMoveThatIsTooLargeKeepsItsBlameOnlyForItsException() {
        core = newCore(1, 2, true, "retry");
        List<BufferedRecord> records = refuseMoves(2);

        giveUpNext();
        giveUpNext(new ArithmeticException());

        assertThat(letters).containsExactly(records.get(0));
    }

    @Test
    void movesWithoutBlameCountIfTheyAreTooLarge() {
        core = newCore(1, 2, false, "retry");
        refuseMoves(3);

        giveUpAll(3);

        assertThat(letters).hasSize(2);
    }

    private List<BufferedRecord> rejectOutputs(int count) {
        List<BufferedRecord> records = poll(assign(), count);
        transformAll();
        TransactionContents transaction = fill();
        records.forEach(record -> core.producers().rejected(transaction, record, FAILURE));
        core.producers().notCommitted(transaction.producer, ++now);
        return records;
    }

    private List<BufferedRecord> refuseMoves(int count) {
        List<BufferedRecord> records = poll(assign(), count);
        giveUpAll(count);
        TransactionContents transaction = fill();
        for (BufferedRecord record : records) {
            while (record.hasOutputs()) {
                core.producers().tooLarge(transaction, record);
            }
        }
        core.producers().notCommitted(transaction.producer, now);
        letters.clear();
        return records;
    }
}
