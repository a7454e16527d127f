package io.github.kafkatxn.soak;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Reads the committed outputs of all copies, and the topic of the clock, with one plain consumer. */
final class SoakReader {
    private final Thread thread;
    private volatile boolean stopped;

    SoakReader(String bootstrapServers, Collection<OutputCheck> checks, SoakInput input, LoadClock clock) {
        thread = new Thread(() -> run(bootstrapServers, checks, input, clock), "soak-reader");
    }

    void start() {
        thread.start();
    }

    void stop() throws InterruptedException {
        stopped = true;
        thread.join();
    }

    private void run(String bootstrapServers, Collection<OutputCheck> checks, SoakInput input, LoadClock clock) {
        Map<String, OutputCheck> checkOfTopic = new HashMap<>();
        List<TopicPartition> partitions = new ArrayList<>(List.of(new TopicPartition(LoadClock.TOPIC, 0)));
        for (OutputCheck check : checks) {
            checkOfTopic.put(check.copy().output(), check);
            for (int partition = 0; partition < SoakSetup.PARTITIONS; partition++) {
                partitions.add(new TopicPartition(check.copy().output(), partition));
            }
        }
        Map<String, Object> properties = SoakInput.impatientClient(bootstrapServers);
        properties.put("isolation.level", "read_committed");
        properties.put("auto.offset.reset", "none"); // After a reset, records would count as doubled or lost.
        try (var consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(partitions);
            partitions.forEach(partition -> consumer.seek(partition, 0));
            while (!stopped) {
                for (var record : consumer.poll(Duration.ofSeconds(1))) {
                    OutputCheck check = checkOfTopic.get(record.topic());
                    if (check == null) {
                        clock.read(Integer.parseInt(record.value()));
                    } else {
                        OrderHalf half = OrderHalf.parse(record.key(), record.value());
                        check.read(
                                half, input.nextOrder(), input.age(half.order()).toMillis());
                    }
                }
            }
        }
    }
}
