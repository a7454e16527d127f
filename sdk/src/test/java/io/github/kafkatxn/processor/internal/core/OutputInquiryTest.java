package io.github.kafkatxn.processor.internal.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.processor.OutageException;
import io.github.kafkatxn.processor.StopReason.Kind;
import io.github.kafkatxn.processor.TransformOrder;
import io.github.kafkatxn.processor.internal.core.CommitFact.PartitionCounts;
import io.github.kafkatxn.processor.internal.core.CommitFact.Undelivered;
import io.github.kafkatxn.processor.internal.core.CommitFact.Violations;
import io.github.kafkatxn.processor.internal.core.CommitStep.CheckLimits;
import io.github.kafkatxn.processor.internal.core.CommitStep.CountPartitions;
import io.github.kafkatxn.processor.internal.core.CommitStep.ReportOutputs;
import io.github.kafkatxn.processor.internal.core.CommitStep.Stop;
import io.github.kafkatxn.processor.internal.core.failure.Fate;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.Test;

class OutputInquiryTest extends CoreFixture {
    private final Exception invalid = new InvalidRecordException("no key");
    private final Exception timeout = new TimeoutException("not delivered");
    private final CommitFact withinLimits = new Violations(Map.of());

    private TransactionContents transaction;
    private OutputInquiry inquiry;

    @Test
    void aRefusedRecordBatchBlamesNoneOfItsRecords() {
        List<BufferedRecord> records = transformed(assign(), 2);
        begin(null);

        expect(undelivered(invalid, records), CheckLimits.class);
        expectEnd(withinLimits);

        assertThat(records).allMatch(BufferedRecord::hasOutputs);
        assertThat(inquiry.rejected).isTrue();
        assertThat(core.pace.sendsOneByOne()).isTrue();
    }

    @Test
    void theLimitsOfTheTopicNameAlsoARecordThatWasNotSentYet() {
        PartitionQueue queue = assign();
        List<BufferedRecord> sent = transformed(queue, 2);
        begin(null);
        BufferedRecord later = transformed(queue, 1).get(0);

        CheckLimits check = expect(undelivered(invalid, sent), CheckLimits.class);
        assertThat(check.records()).containsExactly(sent.get(0), sent.get(1), later);
        expectEnd(new Violations(Map.of(sent.get(1), invalid, later, invalid)));

        assertThat(check.records()).filteredOn(BufferedRecord::hasOutputs).containsExactly(sent.get(0));
    }

    @Test
    void aPartitionThatNoLongerExistsIsNoFaultOfTheRecord() {
        List<BufferedRecord> records = transformed(assign(), 1);
        begin(Pace.Symptom.SLOW);

        expect(undelivered(timeout, records), CountPartitions.class);
        expectEnd(new PartitionCounts(Map.of("out", 3)));

        assertThat(records.get(0).history().rejection())
                .isInstanceOf(OutageException.class)
                .hasMessageContaining("the partition 3 no longer exists");
    }

    @Test
    void aBatchIsSplitWhenItsOutputsCanGetNoMoreTime() {
        List<BufferedRecord> batch = transformed(assign("in", PartitionRules.ofBatches(TransformOrder.KEY)), 3);
        core.producers().timeRejected(2);
        begin(Pace.Symptom.SLOW);

        expect(
                new Undelivered(List.of(new FailedOutput(batch.get(2), "out", timeout)), batch.get(2), true),
                CountPartitions.class);
        ReportOutputs report = expect(new PartitionCounts(Map.of()), ReportOutputs.class);

        assertThat(report.findings()).containsExactly(new OutputFinding.SplitBatch(batch, FAILURE));
        assertThat(batch).noneMatch(BufferedRecord::hasOutputs);
        assertThat(inquiry.rejected).as("the cluster may be to blame").isFalse();
    }

    @Test
    void aDeadLetterGetsEachPackingBeforeTheProcessorStops() {
        List<BufferedRecord> letter = poll(assign(), 1);
        core.workers().gaveUp(core.workers().nextTask(now), result("dead", new Fate.DeadLetter(1, FAILURE)));

        Stop stop = null;
        for (Packing packing : Packing.values()) {
            begin(null);
            assertThat(transaction.packing).isEqualTo(packing);
            CheckLimits check = expect(undelivered(new RecordTooLargeException("large"), letter), CheckLimits.class);
            assertThat(check.records()).as("only a broker may reject a letter").isEmpty();
            if (packing == Packing.ZSTD_BARE) {
                stop = expect(withinLimits, Stop.class);
            } else {
                expect(withinLimits, ReportOutputs.class);
            }
            core.producers().notCommitted(transaction.producer, now);
        }

        assertThat(stop.reason().kind()).isEqualTo(Kind.POISON_RECORD);
        assertThat(stop.reason().message()).contains("cannot be written to dead", "max.message.bytes");
    }

    @Test
    void noWorkerGetsARecordOfTheDatabaseBeforeTheStop() {
        List<BufferedRecord> stored = transformed(assign("in", PartitionRules.DATABASE), 1);
        begin(null);

        expect(undelivered(invalid, stored), CheckLimits.class);
        Stop stop = expect(withinLimits, Stop.class);

        assertThat(core.workers().nextTask(now)).isNull();
        assertThat(stop.reason().message()).contains("Make the topics [out] accept the outputs");
    }

    private List<BufferedRecord> transformed(PartitionQueue queue, int count) {
        List<BufferedRecord> records = poll(queue, count);
        Stream.generate(() -> core.workers().nextTask(now))
                .takeWhile(task -> task != null)
                .forEach(task -> core.workers().transformed(task, result("out", Fate.PROCESSED)));
        return records;
    }

    private static Result result(String topic, Fate fate) {
        return new Result(List.of(new ProducerRecord<>(topic, 3, null, null)), 1, fate);
    }

    private void begin(Pace.Symptom slow) {
        transaction = fill();
        inquiry = new OutputInquiry(core.producers(), transaction, slow, FAILURE);
    }

    private static CommitFact undelivered(Exception cause, List<BufferedRecord> records) {
        return new Undelivered(
                records.stream()
                        .map(record -> new FailedOutput(record, "out", cause))
                        .toList(),
                null,
                false);
    }

    private <S extends CommitStep> S expect(CommitFact fact, Class<S> kind) {
        CommitStep step = inquiry.next(fact, now);
        assertThat(step).isInstanceOf(kind);
        return kind.cast(step);
    }

    private void expectEnd(CommitFact fact) {
        assertThat(inquiry.next(fact, now)).isNull();
    }
}
