package io.github.kafkatxn.contract.loop;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.APACHE_KAFKA;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.KafkaFixture;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.loop.LoopOutputs;
import io.github.kafkatxn.loop.TransactionalLoop;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionListener;
import io.github.kafkatxn.producer.TransactionListener.OffsetsPath;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** One loop on Apache Kafka: its commit is fenced, and then its input is recreated. */
@Tag("exhaustive")
@OnCluster(APACHE_KAFKA)
@Timeout(300)
class LoopOnApacheKafkaTest extends KafkaFixture {
    private final List<TxnError> errors = new ArrayList<>();
    private final Set<OffsetsPath> paths = new HashSet<>();

    @Test
    void eachRecordIsWrittenOnce() {
        String in = topic("in", 1);
        String out = topic("out", 1);
        String group = unique("group");
        AtomicBoolean fencesNextCommit = new AtomicBoolean();
        ProducerSettings settings = ProducerSettings.builder()
                .properties(target().clientConfig())
                .transactionalId(unique("loop"))
                .property("interceptor.classes", OpenOutputs.class.getName())
                .listener(new TransactionListener() {
                    @Override
                    public void onOffsets(String transactionalId, OffsetsPath path) {
                        if (fencesNextCommit.getAndSet(false)) {
                            // The outputs follow the offsets. Only a fencing after them meets the commit.
                            eventually("the outputs").until(() -> OpenOutputs.COUNT.get() == 0);
                            get(probe().admin()
                                    .fenceProducers(List.of(transactionalId))
                                    .all());
                        }
                    }
                })
                .build();

        try (var loop = TransactionalLoop.builder(settings, StringSerializer::new, StringSerializer::new)
                .consume(group, List.of(in), StringDeserializer::new, StringDeserializer::new)) {
            copy(loop, in, out, 0, 10);
            fencesNextCommit.set(true);
            copy(loop, in, out, 10, 20);
            probe().awaitCommittedOffset(group, new TopicPartition(in, 0), 20);

            probe().deleteTopic(in);
            probe().createTopic(in, 1);
            copy(loop, in, out, 20, 50);
        }

        assertThat(probe().committedValues(out)).isEqualTo(LoopFixture.values(0, 50));
        assertThat(errors).anyMatch(TxnError::inDoubt);
        assertThat(errors).anyMatch(error -> error.action() == Action.ABORT_AND_RESET_POSITIONS);
        assertThat(paths).containsExactly(OffsetsPath.TOPIC_IDS);
    }

    private void copy(
            TransactionalLoop<String, String, LoopOutputs<String, String>> loop,
            String in,
            String out,
            int from,
            int to) {
        try (var producer =
                new KafkaProducer<>(target().clientConfig(), new StringSerializer(), new StringSerializer())) {
            LoopFixture.values(from, to).forEach(value -> {
                var _ = producer.send(new ProducerRecord<>(in, value));
            });
        }
        int[] copied = {0};
        eventually("the records up to " + to).until(() -> {
            var result = loop.transact(
                    Duration.ofMillis(200),
                    (records, outputs) -> records.forEach(r -> outputs.send(new ProducerRecord<>(out, r.value()))));
            result.error().ifPresent(errors::add);
            if (result.isSuccess()) {
                result.orElseThrow().offsetsPath().ifPresent(paths::add);
                copied[0] += result.orElseThrow().inputs();
            }
            return copied[0] >= to - from;
        });
    }

    /** Counts the outputs that no broker has answered. */
    public static final class OpenOutputs implements ProducerInterceptor<String, String> {
        static final AtomicInteger COUNT = new AtomicInteger();

        @Override
        public ProducerRecord<String, String> onSend(ProducerRecord<String, String> record) {
            COUNT.incrementAndGet();
            return record;
        }

        @Override
        public void onAcknowledgement(RecordMetadata metadata, Exception exception) {
            COUNT.decrementAndGet();
        }

        @Override
        public void configure(Map<String, ?> properties) {}

        @Override
        public void close() {}
    }
}
