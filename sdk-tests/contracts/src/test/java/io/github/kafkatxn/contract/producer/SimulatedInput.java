package io.github.kafkatxn.contract.producer;

import static io.github.kafkatxn.contract.producer.ProducerSimulation.ID;
import static io.github.kafkatxn.contract.producer.ProducerSimulation.IN;
import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.Calls.retry;
import static org.apache.kafka.clients.consumer.AcknowledgeType.ACCEPT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.RELEASE;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.result.TxnResult;
import io.github.kafkatxn.share.ShareAcknowledgements;
import io.github.kafkatxn.share.TransactionalShareConsumer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.jspecify.annotations.Nullable;

/** The consumer of a {@link ProducerSimulation}. */
interface SimulatedInput extends AutoCloseable {
    int RECORDS_PER_POLL = 4;
    Duration POLL = Duration.ofMillis(100);

    enum Kind {
        OFFSETS_BY_ID,
        OFFSETS_BY_NAME,
        TRANSACTION_VERSION_1,
        SHARE;

        boolean isShare() {
            return this == SHARE;
        }

        ClusterSettings cluster() {
            var settings = ClusterSettings.builder()
                    .nodes(3)
                    .shareVersion(3)
                    .transactionVersion(this == TRANSACTION_VERSION_1 ? 1 : 2)
                    .nodeProperty("default.replication.factor", 3)
                    .nodeProperty("group.share.record.lock.duration.ms", 3_000)
                    .nodeProperty("group.share.delivery.count.limit", 10);
            return (this == OFFSETS_BY_NAME ? settings.maxVersion(ApiKey.TXN_OFFSET_COMMIT, 5) : settings).build();
        }
    }

    static SimulatedInput open(ReferenceCluster kafka, Kind kind) {
        Map<String, Object> properties =
                new HashMap<>(Map.of("bootstrap.servers", kafka.bootstrapServers(), "group.id", ID));
        properties.put("max.poll.records", RECORDS_PER_POLL);
        properties.put("fetch.max.wait.ms", 50);
        return kind.isShare() ? new Share(properties) : new Offsets(properties);
    }

    ConsumerRecords<String, String> poll();

    /** The outputs of the records are sent. */
    default void processed(ConsumerRecords<String, String> records) {}

    /** {@return the call that adds the records to a transaction} */
    Supplier<TxnResult<?>> addition(ConsumerRecords<String, String> records, Transaction<?, ?> transaction);

    /** {@return whether the caller must process the same records again, instead of polling} */
    boolean rewind(ConsumerRecords<String, String> records, TxnResult<?> result);

    @Override
    void close();

    final class Offsets implements SimulatedInput {
        private final KafkaConsumer<String, String> consumer;

        Offsets(Map<String, Object> properties) {
            properties.put("enable.auto.commit", false);
            properties.put("auto.offset.reset", "earliest");
            properties.put("isolation.level", "read_committed");
            consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer());
            consumer.assign(List.of(new TopicPartition(IN, 0), new TopicPartition(IN, 1)));
        }

        @Override
        public ConsumerRecords<String, String> poll() {
            return consumer.poll(POLL);
        }

        @Override
        public Supplier<TxnResult<?>> addition(ConsumerRecords<String, String> records, Transaction<?, ?> transaction) {
            return () -> transaction.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
        }

        @Override
        public boolean rewind(ConsumerRecords<String, String> records, TxnResult<?> result) {
            var committed = consumer.committed(consumer.assignment());
            for (TopicPartition partition : consumer.assignment()) {
                OffsetAndMetadata offset = committed.get(partition);
                consumer.seek(partition, offset == null ? 0 : offset.offset());
            }
            return false;
        }

        @Override
        public void close() {
            consumer.close();
        }
    }

    final class Share implements SimulatedInput {
        private final TransactionalShareConsumer<String, String> consumer;
        private @Nullable ShareAcknowledgements taken;

        Share(Map<String, Object> properties) {
            properties.put("share.acquire.mode", "record_limit");
            var strings = new StringDeserializer();
            consumer = retry(() -> TransactionalShareConsumer.createStrict(properties, strings, strings))
                    .orElseThrow();
            consumer.subscribe(List.of(IN));
        }

        @Override
        public ConsumerRecords<String, String> poll() {
            taken = null;
            return consumer.poll(POLL);
        }

        @Override
        public void processed(ConsumerRecords<String, String> records) {
            records.forEach(record -> consumer.acknowledge(record, ACCEPT));
            assertThatIllegalStateException().isThrownBy(() -> consumer.poll(POLL));
            assertThatIllegalStateException().isThrownBy(() -> consumer.commitSync(POLL));
        }

        @Override
        public Supplier<TxnResult<?>> addition(ConsumerRecords<String, String> records, Transaction<?, ?> transaction) {
            var acknowledgements = consumer.acknowledgementsForTransaction().orElseThrow();
            var member = consumer.shareGroupMetadata().orElseThrow();
            taken = acknowledgements;
            return () -> transaction.sendShareAcknowledgementsToTransaction(acknowledgements, member);
        }

        @Override
        public boolean rewind(ConsumerRecords<String, String> records, TxnResult<?> result) {
            if (taken != null) {
                consumer.takeBack(taken);
                taken = null;
            }
            boolean lost = result.error()
                    .filter(error -> error.nextStep().contains("RELEASE"))
                    .isPresent();
            if (lost) {
                records.forEach(record -> consumer.acknowledge(record, RELEASE));
            }
            return !lost;
        }

        @Override
        public void close() {
            consumer.close();
        }
    }
}
