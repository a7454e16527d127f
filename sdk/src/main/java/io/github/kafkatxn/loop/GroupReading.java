package io.github.kafkatxn.loop;

import io.github.kafkatxn.internal.config.ClientFactory;
import io.github.kafkatxn.internal.config.ClientSettings;
import io.github.kafkatxn.internal.engine.SharedHeap;
import io.github.kafkatxn.internal.topic.PollLimit;
import io.github.kafkatxn.loop.internal.Positions;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.jspecify.annotations.Nullable;

/**
 * How one form of the loop reads a consumer group.
 *
 * @param consumers creates a consumer with the given settings
 * @param pollLimit null if the consumer has the deserializers of the application
 * @param heap the loop's part of the heap
 */
record GroupReading<K, V>(
        Function<ClientSettings, Consumer<K, V>> consumers,
        @Nullable PollLimit pollLimit,
        Positions.Repeat repeat,
        LongSupplier heap) {

    static <K, V> GroupReading<K, V> ofObjects(Function<ClientSettings, Consumer<K, V>> consumers) {
        return new GroupReading<>(consumers, null, Positions.Repeat.FROM_BROKER, () -> SharedHeap.part(1));
    }

    /** The first poll is as large as a plain consumer's, so that the few records of a test share a transaction. */
    static GroupReading<byte[], byte[]> ofBytes(LoopConsumerSettings input, LongSupplier heap) {
        PollLimit limit = new PollLimit(input.maxPollRecords(), input.properties());
        return new GroupReading<>(
                settings -> {
                    Consumer<byte[], byte[]> consumer = ClientFactory.consumer(settings, limit.keys(), limit.values());
                    limit.attach(consumer, ConsumerConfig.DEFAULT_MAX_POLL_RECORDS);
                    return consumer;
                },
                limit,
                Positions.Repeat.FROM_MEMORY,
                heap);
    }
}
