package io.github.kafkatxn.processor.internal.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.github.kafkatxn.processor.TransformOrder;
import io.github.kafkatxn.processor.internal.core.failure.Fate;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;

class LargeRecordsTest extends CoreFixture {
    private static final byte[] LARGE = new byte[(4 << 20) - 100];

    private final PartitionQueue queue = assign();

    @Test
    void runningTransformsCountAgainstTheMemory() {
        core = newCore(100);
        poll(assign(), 100, null, LARGE);

        List<Task> running = Stream.generate(() -> core.workers().nextTask(now))
                .takeWhile(Objects::nonNull)
                .toList();

        assertThat(running).hasSize(8);
        core.workers().transformed(running.get(3), outputs(1));
        assertThat(core.workers().nextTask(now)).isNotNull();
    }

    @Test
    void manyPartitionsWithLargeOutputsDoNotExceedTheMemory() {
        Stream.generate(this::assign).limit(500).forEach(each -> poll(each, 1));
        int transformed = 0;

        for (Task task = core.workers().nextTask(now);
                task != null;
                task = core.workers().nextTask(now)) {
            core.workers().transformed(task, outputs(1 << 20));
            transformed++;
        }

        assertThat(transformed).isEqualTo(97);
        commit();
        assertThat(core.workers().nextTask(now)).isNotNull();
    }

    @Test
    void aBatchIsLimitedInBytes() {
        poll(assign("in", PartitionRules.ofBatches(TransformOrder.KEY)), 250, null, new byte[400_000]);

        assertThat(transformNext()).hasSize(20);
    }

    @Test
    void aLargeDeadLetterHasATransactionOfItsOwnAndKeepsItsPlace() {
        List<BufferedRecord> records = poll(queue, 3);
        transformAll();
        repack(records.get(1));

        assertThat(Stream.generate(this::commit).limit(3))
                .extracting(transaction -> transaction.packing, TransactionContents::records)
                .containsExactly(
                        tuple(Packing.ORDINARY, records.subList(0, 1)),
                        tuple(Packing.GZIP, records.subList(1, 2)),
                        tuple(Packing.ORDINARY, records.subList(2, 3)));
    }

    @Test
    void largeDeadLettersAndOtherPartitionsTakeTurns() {
        List<BufferedRecord> letters = poll(queue, 2);
        poll(assign(), 1);
        transformAll();
        repack(letters.get(1));
        commit();
        poll(assign(), 1);
        transformAll();

        assertThat(Stream.generate(this::commit).limit(2).map(transaction -> transaction.packing))
                .containsExactly(Packing.GZIP, Packing.ORDINARY);
    }

    @Test
    void aMoveThatIsTooLargeEvenWithCompressionGoesToTheNextPlaceWithTheOutputsBeforeIt() {
        BufferedRecord record = poll(queue, 1).get(0);
        var compacted = new ProducerRecord<byte[], byte[]>("out", null);
        var letter = new ProducerRecord<byte[], byte[]>("dead", null);
        Fate.Retry move = new Fate.Retry("retry", 3, FAILURE, false);
        core.workers()
                .gaveUp(
                        core.workers().nextTask(now),
                        new Result(List.of(compacted, new ProducerRecord<>("retry", null)), 1, move));

        repack(record);
        repack(record);
        repack(record);

        Task task = core.workers().nextTask(now);
        assertThat(task.history.tooLargeMove()).isEqualTo(move);
        core.workers().gaveUp(task, new Result(List.of(letter), 1, new Fate.DeadLetter(3, FAILURE)));
        assertThat(record.result().outputs()).containsExactly(compacted, letter);
        assertThat(commit().packing).isEqualTo(Packing.ORDINARY);
    }

    private void repack(BufferedRecord letter) {
        TransactionContents transaction = fill();
        core.producers().tooLarge(transaction, letter);
        core.producers().notCommitted(transaction.producer, now);
    }
}
