package io.github.kafkatxn.share.internal.strict;

import static org.apache.kafka.clients.consumer.AcknowledgeType.ACCEPT;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.share.internal.strict.AcknowledgementHistory.TakenSet;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class AcknowledgementHistoryTest {
    private final AcknowledgementHistory history = new AcknowledgementHistory();

    @AfterEach
    void endTransactions() {
        StrictConsumerFacts.openOnThisThread().forEach(StrictConsumerFacts::end);
    }

    @Test
    void deadLettersMakeNoRepeat() {
        StrictConsumerFacts first = begin(1);
        accept(0);
        history.acknowledged(new RecordPosition("jobs", 0, 1), AcknowledgeType.REJECT);
        first.end();
        StrictConsumerFacts second = begin(0);
        second.countRecord("jobs-dead");

        assertThat(commits(take(0, 1), second)).isFalse();
    }

    @Test
    void aRepeatNeedsTheOutputsOfEachTopic() {
        StrictConsumerFacts first = begin(1);
        first.countRecord("credits");
        accept(0);
        first.end();
        TakenSet set = take(0);
        StrictConsumerFacts repeat = begin(2);
        assertThat(commits(set, repeat)).isFalse();

        repeat.countRecord("credits");
        assertThat(commits(set, repeat)).isTrue();
    }

    @Test
    void aReleaseDoesNotReplaceTheAcknowledgementsOfRepeatedOutputs() {
        StrictConsumerFacts first = begin(1);
        accept(0);
        take(0);
        first.end();
        history.acknowledged(new RecordPosition("jobs", 0, 1), AcknowledgeType.RELEASE);
        TakenSet release = take(1);

        assertThat(commits(release, begin(1))).isFalse();
        assertThat(commits(release, begin(0))).isTrue();
    }

    @Test
    void aRepeatMayHaveFewerOutputsThanJobs() {
        acceptAndAbort(1, 0, 1, 2);

        assertThat(commits(take(0, 1, 2), begin(1))).isTrue();
    }

    @Test
    void acceptsBeforeTheFirstOutputNeedOneRecordEach() {
        acceptAndAbort(0, 0, 1, 2);
        TakenSet set = take(0, 1, 2);

        assertThat(commits(set, begin(2))).isFalse();
        assertThat(commits(set, begin(3))).isTrue();
    }

    @Test
    void theOutputsOfJobsThatAreAcceptedAgainMakeNoRepeat() {
        acceptAndAbort(3, 0, 1, 2);
        acceptAndAbort(1, 0);
        StrictConsumerFacts third = begin(2);
        accept(1, 2);

        assertThat(commits(take(0, 1, 2), third)).isFalse();
    }

    @Test
    void theOutputsOfALaterPollMakeNoRepeat() {
        acceptAndAbort(1, 0);
        StrictConsumerFacts second = begin(1);
        TakenSet set = take(0);
        assertThat(set.addTo(second)).isEmpty();
        history.polled();
        accept(1);

        assertThat(set.checkCommit(second)).isPresent();
    }

    @Test
    void theAbortOfAnotherProducerOnTheThreadVoidsNothing() {
        StrictConsumerFacts withOutputs = begin(1);
        acceptAndAbort(5, 0);

        assertThat(commits(take(0), withOutputs)).isTrue();
    }

    @Test
    void aSetWithOnlyAGapIsEmpty() {
        StrictConsumerFacts first = begin(1);
        accept(0);
        take(0, 1);
        first.end();

        assertThat(commits(take(1), begin(1))).isFalse();
    }

    @Test
    void withoutAFailureAnEmptySetMayOvertakeAnother() {
        begin(0).end();
        accept(0);
        take(0);

        assertThat(commits(take(), begin(1))).isTrue();
    }

    @Test
    void aMessageNamesTenRanges() {
        assertThat(RecordPosition.describe(positions(0, 1, 2, 4, 6, 8, 10, 12, 14, 16, 18, 20, 22, 23)))
                .startsWith("offsets 0 to 2 of jobs-0, offset 4 of jobs-0, ")
                .endsWith("offset 20 of jobs-0 and 2 more");
    }

    private void acceptAndAbort(int records, long... offsets) {
        StrictConsumerFacts transaction = begin(records);
        accept(offsets);
        transaction.end();
    }

    private void accept(long... offsets) {
        positions(offsets).forEach(position -> history.acknowledged(position, ACCEPT));
    }

    private TakenSet take(long... offsets) {
        return history.take(positions(offsets));
    }

    private static boolean commits(TakenSet set, StrictConsumerFacts transaction) {
        return set.addTo(transaction).or(() -> set.checkCommit(transaction)).isEmpty();
    }

    private static StrictConsumerFacts begin(int records) {
        StrictConsumerFacts transaction = new StrictConsumerFacts();
        transaction.begin();
        for (int i = 0; i < records; i++) {
            transaction.countRecord("results");
        }
        return transaction;
    }

    private static Set<RecordPosition> positions(long... offsets) {
        return LongStream.of(offsets)
                .mapToObj(offset -> new RecordPosition("jobs", 0, offset))
                .collect(Collectors.toSet());
    }
}
