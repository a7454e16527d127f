package io.github.kafkatxn.cluster;

import io.github.kafkatxn.cluster.internal.log.AppendRules;
import io.github.kafkatxn.cluster.internal.log.Appended;
import io.github.kafkatxn.cluster.internal.log.LedPartition;
import io.github.kafkatxn.cluster.internal.log.PartitionLog;
import io.github.kafkatxn.cluster.internal.log.TransactionMarker;
import io.github.kafkatxn.cluster.internal.log.VerificationGuard;
import io.github.kafkatxn.cluster.internal.metadata.ClusterImage;
import io.github.kafkatxn.cluster.internal.metadata.Controller;
import io.github.kafkatxn.cluster.internal.metadata.InternalTopics;
import io.github.kafkatxn.cluster.internal.metadata.NodeSettings;
import io.github.kafkatxn.cluster.internal.metadata.TopicInfo;
import io.github.kafkatxn.cluster.internal.net.ControllerThread;
import io.github.kafkatxn.cluster.internal.share.SharePartition;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** Creates topics, and writes and reads their records on the threads of the nodes, without a client. */
final class TopicRecords {
    private final ControllerThread controller;
    private final ClusterState.Leaders leaders;
    private final ClusterState state;
    private final NodeSettings settings;
    private final PendingMarkers markers;

    TopicRecords(
            ControllerThread controller,
            ClusterState.Leaders leaders,
            ClusterState state,
            NodeSettings settings,
            PendingMarkers markers) {
        this.markers = markers;
        this.settings = settings;
        this.controller = controller;
        this.leaders = leaders;
        this.state = state;
    }

    void create(String... topics) {
        Map<String, Integer> partitions = new LinkedHashMap<>();
        for (String topic : topics) {
            int colon = topic.indexOf(':');
            String name = colon < 0 ? topic : topic.substring(0, colon);
            String count = colon < 0 ? "0" : topic.substring(colon + 1);
            if (colon >= 0 && !count.matches("[1-9][0-9]{0,3}")) {
                throw new IllegalArgumentException(
                        "topic \"" + topic + "\": use NAME or NAME:PARTITIONS with 1 to 9999 partitions");
            }
            try {
                Topic.validate(name);
            } catch (InvalidTopicException e) {
                throw new IllegalArgumentException("topic \"" + name + "\": " + e.getMessage(), e);
            }
            partitions.merge(name, Integer.parseInt(count), Math::max);
        }
        controller.call(decide -> {
            partitions.forEach((name, count) -> create(decide, name, count));
            return true;
        });
    }

    /** Creates a topic if it does not exist. 0 partitions mean that the caller does not care. */
    private void create(Controller controller, String name, int partitions) {
        int existing = controller
                .image()
                .topic(name)
                .map(topic -> topic.partitions().size())
                .orElse(0);
        if (existing == 0) {
            controller.image().collidingTopic(name).ifPresent(other -> {
                throw new IllegalArgumentException("topic " + name + " collides with the topic " + other
                        + ", because Kafka treats '.' and '_' as equal");
            });
            controller.createTopic(
                    name,
                    partitions > 0 ? partitions : Math.toIntExact(settings.number("num.partitions")),
                    Math.toIntExact(settings.number("default.replication.factor")),
                    Map.of());
        } else if (partitions > 0 && partitions != existing) {
            throw new IllegalArgumentException(
                    "topic " + name + " exists with " + existing + " partitions, not " + partitions);
        }
    }

    void append(String topic, byte @Nullable [] key, byte @Nullable [] value, Map<String, byte[]> headers) {
        append(
                topic,
                key,
                value,
                headers,
                (led, record, rules) ->
                        led.append(MemoryRecords.withRecords(Compression.NONE, record), rules, VerificationGuard.NONE));
    }

    void appendAborted(String topic, byte @Nullable [] key, byte @Nullable [] value, Map<String, byte[]> headers) {
        long producer = controller.call(decide -> decide.takeProducerIds(1));
        short epoch = 0;
        append(topic, key, value, headers, (led, record, rules) -> {
            Appended result = led.append(
                    MemoryRecords.withTransactionalRecords(Compression.NONE, producer, epoch, 0, record),
                    rules,
                    led.startVerification(producer, epoch, 0, false).guard());
            return result.error() == Errors.NONE
                    ? led.appendMarker(new TransactionMarker(producer, epoch, false, 0, (byte) 1))
                    : result;
        });
    }

    /** Runs on the thread of the partition leader. */
    private interface Write {
        Appended to(LedPartition led, SimpleRecord record, AppendRules rules);
    }

    private void append(
            String topic, byte @Nullable [] key, byte @Nullable [] value, Map<String, byte[]> headers, Write write) {
        TopicInfo info = require(topic);
        int index = key == null
                ? 0
                : Utils.toPositive(Utils.murmur2(key)) % info.partitions().size();
        TopicPartition partition = new TopicPartition(topic, index);
        Header[] recordHeaders = headers.entrySet().stream()
                .map(header -> new RecordHeader(header.getKey(), header.getValue()))
                .toArray(Header[]::new);
        Appended result = leaders.inspect(
                partition,
                leader -> write.to(
                        leader.partitions().find(partition).orElseThrow(),
                        new SimpleRecord(leader.loop().millis(), key, value, recordHeaders),
                        AppendRules.of(info.configs(), leader.settings())));
        if (result.error() != Errors.NONE) {
            throw new IllegalArgumentException("topic " + topic + " rejects the record: "
                    + result.recordErrors().getOrDefault(0, result.message()));
        }
    }

    /** The nodes return Latin-1, which keeps each byte. So a slow or failing deserializer does not affect a node. */
    <K, V> List<TypedRecord<K, V>> deserialized(
            String topic, BiFunction<String, byte[], K> keys, BiFunction<String, byte[], V> values) {
        Charset latin1 = StandardCharsets.ISO_8859_1;
        List<TypedRecord<K, V>> records = new ArrayList<>();
        for (TopicRecord record : committed(topic, bytes -> new String(bytes, latin1))) {
            Map<String, byte[]> headers = new LinkedHashMap<>();
            record.headers().forEach((name, value) -> headers.put(name, value.getBytes(latin1)));
            records.add(new TypedRecord<>(
                    record.partition(),
                    record.offset(),
                    record.timestamp(),
                    record.key() == null ? null : keys.apply(topic, record.key().getBytes(latin1)),
                    record.value() == null
                            ? null
                            : values.apply(topic, record.value().getBytes(latin1)),
                    headers));
        }
        return records;
    }

    List<TopicRecord> committed(String topic, Function<byte[], String> decoder) {
        markers.awaitAll();
        List<TopicRecord> records = new ArrayList<>();
        for (int partition = 0; partition < require(topic).partitions().size(); partition++) {
            records.addAll(committed(new TopicPartition(topic, partition), 0, Integer.MAX_VALUE, decoder));
        }
        return records;
    }

    private List<TopicRecord> committed(
            TopicPartition partition, long from, int limit, Function<byte[], String> decoder) {
        return state.inLog(
                partition,
                led -> read(led.log(), partition.partition(), from, decoder)
                        .takeWhile(record -> record.offset() < led.lastStableOffset())
                        .filter(record -> record.status() == TopicRecord.Status.COMMITTED)
                        .limit(limit)
                        .toList());
    }

    /** {@return all records from an offset on, in all transactions} Use the stream only on the thread of the node. */
    static Stream<TopicRecord> read(PartitionLog log, int partition, long from) {
        return read(log, partition, from, TopicRecords::text);
    }

    static Stream<TopicRecord> read(PartitionLog log, int partition, long from, Function<byte[], String> decoder) {
        long first = Math.max(from, log.startOffset());
        return StreamSupport.stream(log.batches(first).spliterator(), false)
                .filter(batch -> !batch.isControlBatch())
                .mapMulti((batch, records) -> {
                    TopicRecord.Status status = log.isOpen(batch)
                            ? TopicRecord.Status.OPEN
                            : log.isAborted(batch) ? TopicRecord.Status.ABORTED : TopicRecord.Status.COMMITTED;
                    for (Record record : batch) {
                        if (record.offset() >= first) {
                            records.accept(decode(partition, record, status, decoder));
                        }
                    }
                });
    }

    void awaitLagZero(String group, Duration limit, Set<String> topics) {
        topics.forEach(this::require);
        long start = System.nanoTime();
        Map<TopicPartition, Long> positions = positions(group, topics);
        while (!areAtTheEnd(positions, start, limit)) {
            if (System.nanoTime() - start > limit.toNanos()) {
                throw new AssertionError(
                        positions.isEmpty()
                                ? "group " + group + " has neither members nor committed offsets after " + limit
                                        + ". If you have started a processor, its log says why it has not joined."
                                        + " Also check the group id, and that its consumers run and use bootstrapServers() of"
                                        + " this cluster. A @SpringBootTest cannot use @WithKafka; see the guide"
                                        + " spring-boot.md."
                                        + " The cluster has the groups "
                                        + state.groups().stream()
                                                .map(ClusterState.Group::id)
                                                .toList()
                                : "group " + group + " still has unprocessed records after " + limit + ": "
                                        + lag(positions, Integer.MAX_VALUE)
                                        + ". If a processor has stopped or waits, its log says why");
            }
            markers.pause();
            positions = positions(group, topics);
        }
    }

    /**
     * Counts again after the markers: records can be committed but not visible yet. They may be inputs of the group, or
     * outputs that the group also reads.
     */
    private boolean areAtTheEnd(Map<TopicPartition, Long> positions, long start, Duration limit) {
        if (positions.isEmpty() || lag(positions, 1).containsValue(1)) {
            return false;
        }
        markers.awaitAll();
        markers.awaitCommits(limit.minusNanos(System.nanoTime() - start));
        return !lag(positions, 1).containsValue(1);
    }

    /**
     * {@return the number of records from each position on}
     *
     * @param limit where to stop counting in each partition
     */
    private Map<TopicPartition, Integer> lag(Map<TopicPartition, Long> positions, int limit) {
        Map<TopicPartition, Integer> lag = new LinkedHashMap<>();
        positions.forEach((partition, from) -> lag.put(
                partition, committed(partition, from, limit, TopicRecords::text).size()));
        return lag;
    }

    /**
     * {@return the first offset that the group has not committed, by partition; empty if there is no such group}
     *
     * @param named topics that count even if no member has subscribed to them
     */
    private Map<TopicPartition, Long> positions(String group, Set<String> named) {
        ClusterImage image = controller.call(Controller::image);
        Map<TopicPartition, Long> positions = new LinkedHashMap<>();
        if (image.topic(InternalTopics.OFFSETS).isEmpty()) {
            return positions;
        }
        Map<TopicPartition, ClusterState.Offset> offsets = state.visibleOffsets(group);
        // In one step, because a classic group seems to read all topics while its first member joins.
        List<TopicInfo> topics = state.inGroup(
                group,
                shard -> image.topics().stream()
                        .filter(topic -> named.contains(topic.name()) || shard.reads(group, topic.name()))
                        .toList());
        for (TopicInfo topic : topics) {
            for (int i = 0; i < topic.partitions().size(); i++) {
                TopicPartition partition = new TopicPartition(topic.name(), i);
                ClusterState.Offset offset = offsets.get(partition);
                positions.put(partition, offset == null ? shareStart(group, topic, partition) : offset.offset());
            }
        }
        return positions;
    }

    /** {@return the start offset of a share partition, or 0 if the group has not fetched from it as a share group} */
    private long shareStart(String group, TopicInfo topic, TopicPartition partition) {
        return leaders.inspect(
                partition,
                leader -> leader.share()
                        .partitions()
                        .find(group, new TopicIdPartition(topic.id(), partition))
                        .map(SharePartition::startOffset)
                        .orElse(0L));
    }

    private TopicInfo require(String topic) {
        return controller
                .call(Controller::image)
                .topic(topic)
                .orElseThrow(() -> new IllegalArgumentException("topic " + topic + " does not exist"));
    }

    private static TopicRecord decode(
            int partition, Record record, TopicRecord.Status status, Function<byte[], String> decoder) {
        Map<String, String> headers = new LinkedHashMap<>();
        for (Header header : record.headers()) {
            byte[] value = header.value();
            headers.put(header.key(), value == null ? "" : decoder.apply(value));
        }
        return new TopicRecord(
                partition,
                record.offset(),
                record.timestamp(),
                record.hasKey() ? decoder.apply(Utils.toArray(record.key())) : null,
                record.hasValue() ? decoder.apply(Utils.toArray(record.value())) : null,
                headers,
                status);
    }

    static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }

    static byte @Nullable [] encode(@Nullable String text) {
        return text == null ? null : text.getBytes(StandardCharsets.UTF_8);
    }
}
