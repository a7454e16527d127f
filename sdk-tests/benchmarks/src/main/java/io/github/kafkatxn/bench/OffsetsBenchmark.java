package io.github.kafkatxn.bench;

import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionalProducer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Compares {@code sendOffsetsToTransaction} of {@link Transaction} with that of {@link KafkaProducer}. Both take turns
 * after each transaction. The method of {@link Transaction} also flushes, so the time of {@link KafkaProducer} includes
 * {@code flush()}.
 */
final class OffsetsBenchmark {
    private static final int WARM_UP = 3_000;
    private static final int PER_ROUND = 1_000;
    private static final byte[] VALUE = new byte[100];

    private final int rounds;

    OffsetsBenchmark(int rounds) {
        this.rounds = rounds;
    }

    @SuppressWarnings("removal") // The only way to get group metadata without a consumer.
    void run() throws Exception {
        try (Broker broker = Broker.ofApacheKafka()) {
            var partition = new TopicPartition(broker.newTopic("input"), 0);
            String output = broker.newTopic("output");
            ProducerSettings settings = ProducerSettings.builder()
                    .bootstrapServers(broker.bootstrapServers())
                    .transactionalId(broker.newName("sdk"))
                    .property("linger.ms", 0)
                    .build();
            ProducerSettings clientSettings = settings.toBuilder()
                    .transactionalId(broker.newName("client"))
                    .build();
            var sdkGroup = new ConsumerGroupMetadata(broker.newName("group"));
            var clientGroup = new ConsumerGroupMetadata(broker.newName("group"));
            try (var client = new KafkaProducer<>(
                            clientSettings.properties(), new ByteArraySerializer(), new ByteArraySerializer());
                    TransactionalProducer<byte[], byte[]> sdk = TransactionalProducer.create(
                            settings, ByteArraySerializer::new, ByteArraySerializer::new)) {
                client.initTransactions();
                sdk.init().orElseThrow();
                var record = new ProducerRecord<byte[], byte[]>(output, 0, null, VALUE);
                long[] sdkNanos = new long[rounds * PER_ROUND];
                long[] clientNanos = new long[rounds * PER_ROUND];
                for (int i = -WARM_UP; i < sdkNanos.length; i++) {
                    var offsets = Map.of(partition, new OffsetAndMetadata(i + WARM_UP));
                    long sdkTime = sdk(sdk, record, offsets, sdkGroup);
                    long clientTime = client(client, record, offsets, clientGroup);
                    if (i >= 0) {
                        sdkNanos[i] = sdkTime;
                        clientNanos[i] = clientTime;
                    }
                }
                print(sdkNanos, clientNanos);
            }
        }
    }

    private static long sdk(
            TransactionalProducer<byte[], byte[]> producer,
            ProducerRecord<byte[], byte[]> record,
            Map<TopicPartition, OffsetAndMetadata> offsets,
            ConsumerGroupMetadata group)
            throws Exception {
        Transaction<byte[], byte[]> transaction = producer.beginTransaction().orElseThrow();
        transaction.send(record).get();
        long start = System.nanoTime();
        transaction.sendOffsetsToTransaction(offsets, group).orElseThrow();
        long nanos = System.nanoTime() - start;
        transaction.commit().orElseThrow();
        return nanos;
    }

    private static long client(
            KafkaProducer<byte[], byte[]> producer,
            ProducerRecord<byte[], byte[]> record,
            Map<TopicPartition, OffsetAndMetadata> offsets,
            ConsumerGroupMetadata group)
            throws Exception {
        producer.beginTransaction();
        producer.send(record).get();
        long start = System.nanoTime();
        producer.flush();
        producer.sendOffsetsToTransaction(offsets, group);
        long nanos = System.nanoTime() - start;
        producer.commitTransaction();
        return nanos;
    }

    private static void print(long[] sdk, long[] client) {
        System.out.printf("%n%-14s %8s %8s %8s   (ms)%n", "offsets", "p50", "p90", "p99");
        print("Transaction", "%8.3f", percent -> Latency.percentileMillis(sdk, percent));
        print("KafkaProducer", "%8.3f", percent -> Latency.percentileMillis(client, percent));
        print(
                "ratio",
                "%8.2f",
                percent -> Latency.percentileMillis(sdk, percent) / Latency.percentileMillis(client, percent));
        var ratios = IntStream.range(0, sdk.length / PER_ROUND)
                .mapToDouble(round -> median(sdk, round) / median(client, round));
        System.out.println("ratio of p50 in each round " + Spread.of(ratios).format(2));
    }

    private static double median(long[] nanos, int round) {
        return Latency.percentileMillis(Arrays.copyOfRange(nanos, round * PER_ROUND, (round + 1) * PER_ROUND), 50);
    }

    private static void print(String name, String format, IntToDoubleFunction percentile) {
        System.out.printf("%-14s", name);
        for (int percent : List.of(50, 90, 99)) {
            System.out.printf(" " + format, percentile.applyAsDouble(percent));
        }
        System.out.println();
    }
}
