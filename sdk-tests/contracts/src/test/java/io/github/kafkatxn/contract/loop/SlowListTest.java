package io.github.kafkatxn.contract.loop;

import static io.github.kafkatxn.contract.support.ClusterProbe.commitStart;
import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.loop.LoopOutputs;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/**
 * A record of a list outlasts the transaction timeout. During each such attempt, the partition before it receives a new
 * record. {@code TooSlowRecordTest} has the records that outlast {@code max.poll.interval.ms}.
 */
class SlowListTest extends LoopFixture {
    private static final Duration TIMEOUT = Duration.ofSeconds(1);
    private static final TopicPartition OUT = new TopicPartition("out", 0);

    @Test
    void theSlowRecordGetsAListOfItsOwnAndSucceeds() {
        start(ClusterSettings.builder(), "in:2", "out:1");
        commitStart(admin, "g", "in", 2);
        append(1, "a", "slow");
        var loop = consume(builder(settings("t").transactionTimeout(TIMEOUT)));

        runUntil(loop, this::copySlowly, () -> outputs().contains("slow"));

        assertThat(outputs()).containsOnlyOnce("a", "slow");
    }

    /** The brokers start the timeout of a transaction at its first output, so a record alone needs no wait. */
    private void copySlowly(List<ConsumerRecord<String, String>> records, LoopOutputs<String, String> outputs) {
        for (ConsumerRecord<String, String> record : records) {
            if (record.value().equals("slow") && records.size() > 1) {
                Deadline timeout = Deadline.in(TIMEOUT);
                append(0, "other");
                eventually("the timeout of the transaction").until(() -> timeout.hasPassed() && !hasOpenTransaction());
            }
            outputs.send(new ProducerRecord<>("out", record.value()));
        }
    }

    private boolean hasOpenTransaction() {
        return cluster.state().lastStableOffset(OUT) < cluster.state().endOffset(OUT);
    }
}
