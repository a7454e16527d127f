package io.github.kafkatxn.processor.internal.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.internal.core.CommitFact.Committed;
import io.github.kafkatxn.processor.internal.core.CommitFact.Failed;
import io.github.kafkatxn.processor.internal.core.CommitFact.Flushed;
import io.github.kafkatxn.processor.internal.core.CommitFact.Offsets;
import io.github.kafkatxn.processor.internal.core.CommitFact.Pause;
import io.github.kafkatxn.processor.internal.core.CommitFact.Undelivered;
import io.github.kafkatxn.processor.internal.core.CommitFact.Usable;
import io.github.kafkatxn.processor.internal.core.CommitStep.Abort;
import io.github.kafkatxn.processor.internal.core.CommitStep.AddInput;
import io.github.kafkatxn.processor.internal.core.CommitStep.Ask;
import io.github.kafkatxn.processor.internal.core.CommitStep.AskProbedBroker;
import io.github.kafkatxn.processor.internal.core.CommitStep.AwaitMarkers;
import io.github.kafkatxn.processor.internal.core.CommitStep.BackOff;
import io.github.kafkatxn.processor.internal.core.CommitStep.Commit;
import io.github.kafkatxn.processor.internal.core.CommitStep.CompleteInput;
import io.github.kafkatxn.processor.internal.core.CommitStep.Examine;
import io.github.kafkatxn.processor.internal.core.CommitStep.GiveUp;
import io.github.kafkatxn.processor.internal.core.CommitStep.Probe;
import io.github.kafkatxn.processor.internal.core.CommitStep.Replace;
import io.github.kafkatxn.processor.internal.core.CommitStep.ReportCommit;
import io.github.kafkatxn.processor.internal.core.CommitStep.ReportFailure;
import io.github.kafkatxn.processor.internal.core.CommitStep.SendAgain;
import io.github.kafkatxn.processor.internal.core.CommitStep.Stop;
import io.github.kafkatxn.result.ErrorClassifier;
import io.github.kafkatxn.result.ErrorClassifier.Condition;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.RecreatedTopicException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicIdException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The group has offset 2, and a transaction with offset 5 is at its commit. */
class CommitProtocolTest extends CoreFixture {
    private static final CommitRules RULES = new CommitRules(CommitRules.Evidence.OFFSETS, 0, null);
    private static final CommitFact USABLE = new Usable(true);

    private final PartitionQueue queue = assign();
    private CommitProtocol protocol;

    @BeforeEach
    void reachTheCommit() {
        poll(queue, 2);
        transformAll();
        commit();
        poll(queue, 3);
        transformAll();
        protocol = new CommitProtocol(core.producers(), fill(), RULES, new DuplicateName(RULES, 0));
        expect(new Flushed(now, 1, Duration.ZERO), AddInput.class);
        expect(CommitFact.DONE, Commit.class);
    }

    /** A stopping lane closes its share consumer when its core is empty, and could not acknowledge any more. */
    @Test
    void theInputLearnsOfACommitBeforeTheRecordsLeaveTheCore() {
        expect(new Committed(true), CompleteInput.class);
        assertThat(core.status().isEmpty()).isFalse();

        expect(CommitFact.DONE, ReportCommit.class);
        assertThat(core.status().isEmpty()).isTrue();
    }

    @Test
    void nothingElseCommitsIfTheMarkersOfUnansweredOffsetsAreNotConfirmed() {
        core.producers().offsetsUnanswered(protocol.transaction());
        core.advanceTo(Phase.STOPPING);

        expect(new Committed(true), AwaitMarkers.class);
        expect(new Usable(false), CompleteInput.class);

        assertThat(core.producers().commits()).isFalse();
    }

    @Test
    void anUnansweredCommitIsRepeatedUntilTheTransactionTimeout() {
        CommitFact unanswered = commitFailure(new TimeoutException("no response"));
        now += millis(9_999);
        expect(unanswered, Commit.class);

        now += millis(1);
        expect(unanswered, Replace.class);
    }

    @Test
    void aStopWithoutAnAnswerSendsNothingAgain() {
        reachTheProbe();
        core.advanceTo(Phase.STOPPING);

        expect(commitFailure(new ProducerFencedException("fenced")), Examine.class);
        ReportFailure report = expect(new Undelivered(List.of(), null, false), ReportFailure.class);
        assertThat(report.reason().inDoubt()).isTrue();
        expect(new Pause(Duration.ZERO), GiveUp.class);
        assertThat(core.producers().commits()).isFalse();
    }

    @Test
    void aNewProducerEndsAProbeWhoseAbortHasFailed() {
        reachTheProbe();

        expect(CommitFact.DONE, Abort.class);
        expect(new Usable(false), Replace.class);
        expect(USABLE, AskProbedBroker.class);
        Examine examine = expect(offset(2), Examine.class);

        assertThat(examine.ending().outcome()).isEqualTo(CommitOutcome.NOT_COMMITTED);
        assertThat(examine.reason().inDoubt()).isFalse();
    }

    @Test
    void anOffsetBelowTheLastCommitIsNoAnswer() {
        reachTheProbe();
        for (int round = 1; round < 3; round++) {
            expect(CommitFact.DONE, Abort.class);
            expect(USABLE, AskProbedBroker.class);
            expect(offset(1), BackOff.class);
            expect(CommitFact.DONE, Ask.class);
            expect(offset(1), Probe.class);
        }
        expect(CommitFact.DONE, Abort.class);
        expect(USABLE, AskProbedBroker.class);
        Stop stop = expect(offset(1), Stop.class);

        assertThat(stop.reason().kind()).isEqualTo(StopReason.Kind.GAVE_UP);
    }

    /** A new producer would need the bootstrap address, which may be dead. */
    @Test
    void aProducerStaysIfABrokerOnlyDoesNotKnowATopicId() {
        refuseTheNextOffsets(new UnknownTopicIdException("old metadata"));

        expect(new Pause(Duration.ZERO), SendAgain.class);
    }

    @Test
    void aProducerStaysIfATopicWasRecreated() {
        refuseTheNextOffsets(recreation());

        expect(new Pause(Duration.ZERO), SendAgain.class);
    }

    @Test
    void aProbeThatSeesAnotherTopicIdIsRepeated() {
        reachTheProbe();

        expect(offsetsFailure(recreation()), Abort.class);
        expect(USABLE, BackOff.class);
        expect(CommitFact.DONE, Ask.class);
        expect(offset(2), Probe.class);
        expect(CommitFact.DONE, Abort.class);
        expect(USABLE, AskProbedBroker.class);
    }

    private void refuseTheNextOffsets(Exception cause) {
        expect(new Committed(true), CompleteInput.class);
        expect(CommitFact.DONE, ReportCommit.class);
        poll(queue, 1);
        transformAll();
        protocol = new CommitProtocol(core.producers(), fill(), RULES, new DuplicateName(RULES, 0));
        expect(new Flushed(now, 1, Duration.ZERO), AddInput.class);
        expect(offsetsFailure(cause), Abort.class);
        expect(USABLE, Examine.class);
        expect(new Undelivered(List.of(), null, false), ReportFailure.class);
    }

    private static Exception recreation() {
        return new RecreatedTopicException("in", new Uuid(1, 1), new Uuid(2, 2));
    }

    private static CommitFact offsetsFailure(Exception cause) {
        return new Failed(ErrorClassifier.classify(Operation.SEND_OFFSETS, cause, Condition.USABLE), false, false);
    }

    private void reachTheProbe() {
        expect(commitFailure(new ProducerFencedException("fenced")), Replace.class);
        expect(USABLE, Ask.class);
        expect(offset(2), Probe.class);
    }

    private <S extends CommitStep> S expect(CommitFact fact, Class<S> kind) {
        CommitStep step = protocol.next(fact, now);
        assertThat(step).isInstanceOf(kind);
        return kind.cast(step);
    }

    private CommitFact offset(long offset) {
        return new Offsets(Map.of(queue.partition, new OffsetAndMetadata(offset)));
    }

    private static CommitFact commitFailure(Exception cause) {
        return new Failed(ErrorClassifier.classify(Operation.COMMIT, cause, Condition.COMPLETING), false, false);
    }
}
