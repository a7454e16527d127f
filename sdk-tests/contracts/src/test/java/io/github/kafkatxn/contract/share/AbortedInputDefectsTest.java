package io.github.kafkatxn.contract.share;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.APACHE_KAFKA;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.Sender;
import io.github.kafkatxn.contract.support.ShareFixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The two defects of Apache Kafka with aborted records in a share group, shown with Kafka's own clients. If a test
 * fails with a new version, update {@code versions.md}.
 */
@Tag("nightly")
@OnCluster(APACHE_KAFKA)
class AbortedInputDefectsTest extends ShareFixture {
    private final List<ConsumerRecord<String, String>> received = new ArrayList<>();

    @Test
    void aGroupStopsAtAWindowOfAbortedRecords() {
        Topics topics = shareTopics(1);
        new Sender(target(), topics).commit(5).abort(3_000).commit(50).close();
        received.clear();
        try (var consumer = consumer(topics, 500)) {
            receive(consumer, 5);
            for (int poll = 0; poll < 50; poll++) {
                consumer.poll(Duration.ofMillis(200)).forEach(received::add);
            }
            assertThat(received).hasSize(5);

            configure(topics, Map.of("share.partition.max.record.locks", "4000"));
            receive(consumer, 55);
        }
    }

    /** A broker that restarts loads the stored start offset. This test sets such an offset instead. */
    @Test
    void aStartOffsetWithinAnAbortedBatchCostsTheNextJobsDeliveries() {
        Topics topics = shareTopicsWithShortLocks();
        configure(topics, Map.of("share.delivery.count.limit", "10"));
        new Sender(target(), topics).commit(3).abort(201).commit(20).close();
        get(probe().admin()
                .alterShareGroupOffsets(topics.group(), Map.of(topics.partition(0), 100L))
                .all());
        received.clear();
        try (var consumer = consumer(topics, 8)) {
            receive(consumer, 20);
        }

        assertThat(received).extracting(ConsumerRecord::offset).doesNotHaveDuplicates();
        assertThat(received).anyMatch(job -> job.deliveryCount().orElseThrow() > 1);
    }

    private void receive(KafkaShareConsumer<String, String> consumer, int jobs) {
        eventually(jobs + " jobs").pollInSameThread().until(() -> {
            consumer.poll(Duration.ofMillis(100)).forEach(received::add);
            consumer.commitSync();
            return received.size() >= jobs;
        });
    }

    private KafkaShareConsumer<String, String> consumer(Topics topics, int maxPollRecords) {
        Map<String, Object> properties = new HashMap<>(target().adminConfig());
        properties.put("group.id", topics.group());
        properties.put("share.acquire.mode", "record_limit");
        properties.put("max.poll.records", maxPollRecords);
        properties.put("fetch.max.wait.ms", 50);
        var consumer = new KafkaShareConsumer<>(properties, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(topics.in()));
        return consumer;
    }
}
