package io.github.kafkatxn.processor.internal.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A few records need few requests, and many records wait for nothing. */
class LowTrafficDelaysTest extends CoreFixture {
    private static final CommitRules RULES = new CommitRules(CommitRules.Evidence.OFFSETS, 0, null);

    private final PartitionQueue queue = assign();

    @Test
    void theRecordsThatArriveDuringACommitAreSentTogetherAfterIt() {
        TransactionContents previous = handedOver();
        add(1);
        TransactionContents next = begin();
        assertThat(step(next)).isEqualTo(new SendStep.Wait(now + millis(50)));
        add(2);

        core.producers().committed(previous, now);

        assertThat(((SendStep.Send) step(next)).records()).hasSize(3);
        assertThat(step(next))
                .as("one wake-up for the rest of the interval")
                .isEqualTo(new SendStep.Wait(now + millis(10)));
    }

    @Test
    void aCommitThatHangsHoldsNeitherOutputsNorPollsForLong() {
        handedOver();
        List<BufferedRecord> records = add(1);
        TransactionContents next = begin();

        now += millis(50);

        assertThat(step(next)).isEqualTo(new SendStep.Send(records, false));
        assertThat(core.input().pollAt()).isEqualTo(now);
    }

    @Test
    void theLanePollsAgainWhenTheCommitBegins() {
        add(1);
        CommitProtocol protocol = new CommitProtocol(core.producers(), fill(), RULES, new DuplicateName(RULES, 0));
        protocol.next(new CommitFact.Flushed(now, 1, Duration.ZERO), now);
        assertThat(core.input().pollAt()).isGreaterThan(now);
        long changes = core.changes();

        assertThat(protocol.next(CommitFact.DONE, now)).isInstanceOf(CommitStep.Commit.class);

        assertThat(core.input().pollAt()).isEqualTo(Times.AT_ONCE);
        assertThat(core.changes()).isGreaterThan(changes);
    }

    @ParameterizedTest
    @CsvSource({"900, 100", "1, 100000"})
    void manyOrLargeRecordsAreFetchedAndSentDuringACommit(int count, int bytes) {
        handedOver();
        poll(queue, count, null, new byte[bytes]);
        transformAll();
        TransactionContents next = begin();

        assertThat(core.input().pollAt()).isEqualTo(Times.AT_ONCE);
        assertThat(step(next)).isInstanceOf(SendStep.Send.class);
        assertThat(step(next)).isEqualTo(new SendStep.Wait(now + millis(2)));
    }

    @Test
    void aLaneWhoseTransformsAreBusyKeepsPolling() {
        poll(queue, 2);
        transformNext();

        fill();

        assertThat(core.input().pollAt()).isEqualTo(Times.AT_ONCE);
    }

    @Test
    void aStopEndsBothWaits() {
        handedOver();
        add(1);
        TransactionContents next = begin();

        core.advanceTo(Phase.STOPPING);

        assertThat(core.input().pollAt()).isEqualTo(Times.AT_ONCE);
        assertThat(step(next)).isInstanceOf(SendStep.Send.class);
    }

    @Test
    void aShareGroupCommitsSoonAfterTheLastRecordOfAnAcquisitionHasFailed() {
        core.input().acquired(List.of(shared(0), shared(1)), now);
        transformNext();
        TransactionContents transaction = begin();
        assertThat(step(transaction)).isInstanceOf(SendStep.Send.class);
        long alarm = ((SendStep.Wait) step(transaction)).until();
        long changes = core.changes();

        failNext(OUTAGE, 0);

        long wakesAt = core.changes() == changes ? alarm : now;
        assertThat(wakesAt - now).isLessThanOrEqualTo(millis(2));
        assertThat(step(transaction)).isInstanceOf(SendStep.End.class);
    }

    private BufferedRecord shared(long offset) {
        return new BufferedRecord(
                assign("in", PartitionRules.SHARED_RECORD), new ConsumerRecord<>("in", 0, offset, null, null));
    }

    private TransactionContents handedOver() {
        add(1);
        TransactionContents transaction = fill();
        assertThat(core.producers().handOver(transaction, now, now)).isTrue();
        return transaction;
    }

    private List<BufferedRecord> add(int count) {
        poll(queue, count);
        return transformAll();
    }

    private SendStep step(TransactionContents transaction) {
        return core.producers().nextStep(transaction, now);
    }
}
