package io.github.kafkatxn.contract.group;

import io.github.kafkatxn.contract.support.PassiveInterceptor;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.consumer.ConsumerRecords;

/** Shows how far a consumer has polled a topic with one partition, also while its transform is held. */
public final class PolledOffsets extends PassiveInterceptor {
    private static final Map<String, Long> LAST = new ConcurrentHashMap<>();

    static long last(String topic) {
        return LAST.getOrDefault(topic, -1L);
    }

    @Override
    public ConsumerRecords<byte[], byte[]> onConsume(ConsumerRecords<byte[], byte[]> records) {
        records.forEach(record -> LAST.put(record.topic(), record.offset()));
        return records;
    }
}
