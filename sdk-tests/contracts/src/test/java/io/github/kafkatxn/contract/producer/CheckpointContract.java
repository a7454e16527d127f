package io.github.kafkatxn.contract.producer;

import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.Calls.retry;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.ClusterProbe;
import io.github.kafkatxn.contract.support.ProducerFixture;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.NoCheckpointException;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnResult;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The last checkpoint is that of the last committed transaction. {@link CheckpointRulesTest} has the mistakes. */
abstract class CheckpointContract extends ProducerFixture {
    private TopicPartition checkpoints;
    private String out;
    private ProducerSettings.Builder settings;
    private TransactionalProducer<String, String> producer;

    static TopicPartition compactedTopic(ClusterProbe probe) {
        return new TopicPartition(probe.createTopic(unique("checkpoints"), 1, Map.of("cleanup.policy", "compact")), 0);
    }

    @BeforeEach
    void firstStart() {
        checkpoints = compactedTopic(probe());
        out = topic("out");
        settings = settings();
        producer = ready(settings);
        TxnError none = error(last(producer));
        assertThat(none.action()).isEqualTo(Action.STOP);
        assertThat(none.cause()).isInstanceOf(NoCheckpointException.class);
        commit(null, "a");
    }

    @Test
    void aRestartReadsTheLastCommittedCheckpointAndNoAbortedOrOpenOne() {
        commit("a", "b");
        try (var aborted = beginWithRecord(producer, out, "aborted")) {
            aborted.checkpoint("b", "aborted");
            aborted.flush().orElseThrow();
        }
        var open = beginWithRecord(producer, out, "open");
        open.checkpoint("b", "open");
        open.flush().orElseThrow();

        producer = ready(settings);

        assertThat(last(producer).orElseThrow()).isEqualTo("b");
        commit("b", "c");
        assertThat(probe().committedValues(out)).containsExactly("a", "b", "c");
    }

    @Test
    void theCheckpointIsFoundBehindManyAbortedOnes() {
        try (var aborted = producer.beginTransaction().orElseThrow()) {
            aborted.checkpoint("a", "0");
            for (int i = 0; i < 1_000; i++) {
                aborted.checkpoint("" + i, "" + (i + 1));
            }
            aborted.flush().orElseThrow();
        }
        producer = recreate(producer);

        assertThat(last(producer).orElseThrow()).isEqualTo("a");
    }

    @Test
    void aFencedProducerReadsNothing() {
        producer = recreate(producer);
        ready(settings);

        assertThat(error(last(producer)).action()).isEqualTo(Action.RECREATE);
    }

    @Test
    void aFencedProducerCannotContinueAtTheCheckpointThatItKnows() {
        TransactionalProducer<String, String> fenced = producer;
        producer = ready(settings);
        commit(last(producer).orElseThrow(), "b");

        assertThat(last(fenced).orElseThrow()).isEqualTo("a");
        try (var transaction = fenced.beginTransaction().orElseThrow()) {
            var _ = transaction.send(new ProducerRecord<>(out, "b"));
            transaction.checkpoint("a", "b");
            assertThat(error(retry(transaction::commit)).action()).isIn(Action.RECREATE, Action.ABORT_AND_REPLAY);
        }
        assertThat(error(last(fenced)).action()).isEqualTo(Action.RECREATE);
        assertThat(probe().committedValues(out)).containsExactly("a", "b");
    }

    @Test
    void anotherTransactionalIdCanNeitherReadNorBegin() {
        producer = ready(settings());

        TxnError error = error(last(producer));

        assertThat(error.action()).isEqualTo(Action.STOP);
        assertThat(error.cause()).isNotInstanceOf(NoCheckpointException.class);
        assertThat(error.message()).contains("belongs to the transactional id");
        try (var transaction = producer.beginTransaction().orElseThrow()) {
            transaction.checkpoint(null, "again");
            assertThat(transaction.commit().action()).contains(Action.STOP);
        }
    }

    private TxnResult<String> last(TransactionalProducer<String, String> reader) {
        return retry(() -> reader.lastCheckpoint(checkpoints));
    }

    private void commit(@Nullable String from, String next) {
        try (var transaction = producer.beginTransaction().orElseThrow()) {
            var _ = transaction.send(new ProducerRecord<>(out, next));
            transaction.checkpoint(from, next);
            assertThat(retry(transaction::commit).orElseThrow().records()).isOne();
        }
    }
}
