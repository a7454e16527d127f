package io.github.kafkatxn.soak;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** Numbers the orders, and writes each one to the input of each copy that has one. Thread-safe. */
final class SoakInput {
    private static final int HOUR_MILLIS = 3_600_000;
    private static final int BURST_FACTOR = 5;

    private final List<Long> createdNanos = Collections.synchronizedList(new ArrayList<>());
    private final int rate;
    private volatile boolean burst;

    SoakInput(int rate) {
        this.rate = rate;
    }

    /** {@return properties with which a client leaves a frozen broker soon, so that it adds little to the gaps} */
    static Map<String, Object> impatientClient(String bootstrapServers) {
        return new HashMap<>(Map.of(
                "bootstrap.servers", bootstrapServers,
                "request.timeout.ms", 2_500,
                "metadata.max.age.ms", 1_500,
                "socket.connection.setup.timeout.ms", 1_500,
                "socket.connection.setup.timeout.max.ms", 1_500));
    }

    /** {@return an idempotent producer that retries for an hour} */
    static KafkaProducer<String, String> producer(String bootstrapServers) {
        Map<String, Object> properties = impatientClient(bootstrapServers);
        properties.putAll(Map.of("delivery.timeout.ms", HOUR_MILLIS, "max.block.ms", HOUR_MILLIS));
        return new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer());
    }

    /**
     * Creates orders until the JVM ends. Throws if it cannot write one, which would otherwise count as lost.
     *
     * @param announce receives the number of orders after each new one
     */
    @SuppressWarnings("FutureReturnValueIgnored") // The callback reports a failure.
    void run(String bootstrapServers, List<ProgramCopy> copies, IntConsumer announce) {
        List<String> topics = copies.stream()
                .filter(copy -> copy.program().consumes())
                .map(ProgramCopy::input)
                .toList();
        CompletableFuture<Exception> failure = new CompletableFuture<>();
        try (var producer = producer(bootstrapServers)) {
            for (int order = 0; !failure.isDone(); order++) {
                createdNanos.add(System.nanoTime());
                announce.accept(order + 1);
                String text = Integer.toString(order);
                for (String topic : topics) {
                    producer.send(new ProducerRecord<>(topic, order % SoakSetup.PARTITIONS, text, text), (_, e) -> {
                        if (e != null) {
                            failure.complete(e);
                        }
                    });
                }
                Thread.sleep(Duration.ofSeconds(1).dividedBy(burst ? BURST_FACTOR * (long) rate : rate));
            }
        } catch (InterruptedException e) {
            failure.complete(e);
        }
        throw new IllegalStateException("could not write an order", failure.join());
    }

    /** Creates orders faster for this time, so that transactions are open when it ends. */
    void burst(Duration time) throws InterruptedException {
        burst = true;
        Thread.sleep(time);
        burst = false;
    }

    /** {@return the first order that does not exist yet} */
    int nextOrder() {
        return createdNanos.size();
    }

    Duration age(int order) {
        return Duration.ofNanos(System.nanoTime() - createdNanos.get(order));
    }
}
