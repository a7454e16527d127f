package io.github.kafkatxn.cluster.internal.group;

import static io.github.kafkatxn.cluster.internal.wire.RecordWriter.OWN_TAG;

import io.github.kafkatxn.cluster.internal.wire.RecordReader;
import io.github.kafkatxn.cluster.internal.wire.RecordWriter;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the records of {@code __consumer_offsets} in the format of Apache Kafka. A key begins with the
 * type of the record, and a value with its version. A record without a value deletes its key.
 *
 * <p>Apache Kafka writes separate records for the members and assignments of consumer and share groups. This cluster
 * writes them to its own tagged field in the record of the group.
 */
// Enums are stored as ordinals. If their order changes, ClusterArchive needs a new format number.
@SuppressWarnings("EnumOrdinal")
final class GroupRecords {
    private static final short OFFSET_COMMIT = 1;
    private static final short GROUP_METADATA = 2;
    private static final short CONSUMER_GROUP_METADATA = 3;
    private static final short SHARE_GROUP_METADATA = 11;

    private static final short OFFSET_VERSION = 4;
    private static final short CLASSIC_VERSION = 4;
    private static final short CONSUMER_VERSION = 0;
    private static final short SHARE_VERSION = 0;

    private static final int TOPIC_ID_TAG = 0;
    private static final long NO_STATE_TIMESTAMP = -1;
    private static final long NO_METADATA_HASH = 0;

    private GroupRecords() {}

    /** Receives the content of a record; null if the record deletes it. */
    interface Reader {
        void offset(String group, TopicPartition partition, @Nullable CommittedOffset offset);

        void group(String id, @Nullable Group group);
    }

    static SimpleRecord offset(String group, TopicPartition partition, @Nullable CommittedOffset offset, long now) {
        RecordWriter key = new RecordWriter()
                .int16(OFFSET_COMMIT)
                .keyText(group)
                .keyText(partition.topic())
                .int32(partition.partition());
        if (offset == null) {
            return new SimpleRecord(now, key.bytes(), null);
        }
        RecordWriter value = new RecordWriter()
                .int16(OFFSET_VERSION)
                .int64(offset.offset())
                .int32(offset.leaderEpoch())
                .text(offset.metadata())
                .int64(offset.commitTimestamp())
                .tags(Map.of(TOPIC_ID_TAG, new RecordWriter().id(offset.topicId())));
        return new SimpleRecord(now, key.bytes(), value.bytes());
    }

    static SimpleRecord group(Group group, long now) {
        RecordWriter key = new RecordWriter();
        RecordWriter value = new RecordWriter();
        switch (group) {
            case ClassicGroup classic -> {
                key.int16(GROUP_METADATA);
                write(classic, value.int16(CLASSIC_VERSION));
            }
            case ConsumerGroup consumer -> {
                key.int16(CONSUMER_GROUP_METADATA);
                value.int16(CONSUMER_VERSION).int32(consumer.epoch()).tags(Map.of(OWN_TAG, ownField(consumer)));
            }
            case ShareGroup share -> {
                key.int16(SHARE_GROUP_METADATA);
                value.int16(SHARE_VERSION)
                        .int32(share.epoch())
                        .int64(NO_METADATA_HASH)
                        .tags(Map.of(OWN_TAG, ownField(share)));
            }
        }
        return new SimpleRecord(now, key.keyText(group.id()).bytes(), value.bytes());
    }

    static SimpleRecord tombstone(SimpleRecord deleted, long now) {
        return new SimpleRecord(now, deleted.key(), null);
    }

    static void read(Record stored, Reader reader) {
        RecordReader key = new RecordReader(stored.key());
        short type = key.int16();
        String group = key.keyText();
        ByteBuffer value = stored.value();
        if (type == OFFSET_COMMIT) {
            TopicPartition partition = new TopicPartition(key.keyText(), key.int32());
            reader.offset(
                    group, partition, value == null ? null : readOffset(new RecordReader(value), stored.offset()));
        } else {
            reader.group(group, value == null ? null : readGroup(type, group, new RecordReader(value)));
        }
    }

    private static CommittedOffset readOffset(RecordReader in, long logOffset) {
        in.int16(); // version
        long offset = in.int64();
        int leaderEpoch = in.int32();
        String metadata = in.text();
        long commitTimestamp = in.int64();
        Uuid topicId = in.tags().field(TOPIC_ID_TAG).id();
        return new CommittedOffset(topicId, offset, leaderEpoch, metadata, commitTimestamp, logOffset);
    }

    private static Group readGroup(short type, String id, RecordReader in) {
        in.int16(); // version
        return switch (type) {
            case GROUP_METADATA -> readClassic(id, in);
            case CONSUMER_GROUP_METADATA -> readConsumer(id, in);
            case SHARE_GROUP_METADATA -> readShare(id, in);
            default -> throw new IllegalStateException("group " + id + " has a record of the unknown type " + type);
        };
    }

    private static void write(ClassicGroup group, RecordWriter out) {
        out.text(Objects.requireNonNullElse(group.protocolTypeOrNull(), ""))
                .int32(group.generation())
                .maybeText(group.protocolName())
                .maybeText(group.leader())
                .int64(NO_STATE_TIMESTAMP)
                .length(group.members().size());
        for (ClassicMember member : group.members()) {
            RecordWriter protocols =
                    new RecordWriter().length(member.protocols().size());
            member.protocols().forEach((name, metadata) -> protocols.text(name).data(metadata));
            out.text(member.id())
                    .maybeText(member.instanceId())
                    .text(member.clientId())
                    .text(member.clientHost())
                    .int32(member.rebalanceTimeoutMs())
                    .int32(member.sessionTimeoutMs())
                    .data(member.metadata(group.protocolName()))
                    .data(member.assignment())
                    .tags(Map.of(OWN_TAG, protocols));
        }
        out.tags(Map.of());
    }

    private static ClassicGroup readClassic(String id, RecordReader in) {
        String protocolType = in.text();
        int generation = in.int32();
        String protocolName = in.maybeText();
        String leader = in.maybeText();
        in.int64(); // state timestamp
        List<ClassicMember> members = in.list(GroupRecords::readClassicMember);
        ClassicGroup group = new ClassicGroup(id);
        group.restore(generation, protocolType.isEmpty() ? null : protocolType, protocolName, leader, members);
        return group;
    }

    private static ClassicMember readClassicMember(RecordReader in) {
        String id = in.text();
        String instanceId = in.maybeText();
        String clientId = in.text();
        String clientHost = in.text();
        int rebalanceTimeoutMs = in.int32();
        int sessionTimeoutMs = in.int32();
        in.data(); // The protocols contain this subscription too.
        byte[] assignment = in.data();
        Map<String, byte[]> protocols = in.tags().field(OWN_TAG).map(RecordReader::text, RecordReader::data);
        ClassicMember member = new ClassicMember(
                id, instanceId, clientId, clientHost, sessionTimeoutMs, rebalanceTimeoutMs, protocols);
        member.assign(assignment);
        return member;
    }

    private static RecordWriter ownField(ConsumerGroup group) {
        RecordWriter out = new RecordWriter().int32(group.targetEpoch());
        out.length(group.topics().size());
        group.topics().forEach((topic, partitions) -> out.id(topic).int32(partitions));
        out.length(group.members().size());
        group.members().forEach(member -> write(member, out));
        out.length(group.target().size());
        group.target().forEach((member, partitions) -> {
            out.text(member).length(partitions.size());
            partitions.forEach(partition -> write(partition, out));
        });
        return out;
    }

    private static void write(ConsumerMember member, RecordWriter out) {
        out.text(member.id())
                .maybeText(member.instanceId())
                .maybeText(member.rackId())
                .maybeText(member.assignor())
                .text(member.clientId())
                .text(member.clientHost())
                .int32(member.rebalanceTimeoutMs())
                .length(member.topics().size());
        member.topics().forEach(out::text);
        out.maybeText(member.regex())
                .int32(member.state().ordinal())
                .int32(member.epoch())
                .int32(member.previousEpoch());
        for (Map<AssignedPartition, Integer> partitions : List.of(member.assigned(), member.revoking())) {
            out.length(partitions.size());
            partitions.forEach((partition, epoch) -> {
                write(partition, out);
                out.int32(epoch);
            });
        }
    }

    private static void write(AssignedPartition partition, RecordWriter out) {
        out.id(partition.topicId()).int32(partition.partition());
    }

    private static ConsumerGroup readConsumer(String id, RecordReader value) {
        ConsumerGroup group = new ConsumerGroup(id);
        int epoch = value.int32();
        RecordReader in = value.tags().field(OWN_TAG);
        int targetEpoch = in.int32();
        Map<Uuid, Integer> topics = new TreeMap<>(in.map(RecordReader::id, RecordReader::int32));
        group.restore(epoch, targetEpoch, topics);
        for (int remaining = in.length(); remaining > 0; remaining--) {
            group.add(readConsumerMember(in));
        }
        for (int remaining = in.length(); remaining > 0; remaining--) {
            String member = in.text();
            group.target().put(member, new TreeSet<>(in.list(GroupRecords::readPartition)));
        }
        return group;
    }

    private static ConsumerMember readConsumerMember(RecordReader in) {
        ConsumerMember member = new ConsumerMember(in.text());
        member.restore(
                in.maybeText(),
                in.maybeText(),
                in.maybeText(),
                in.text(),
                in.text(),
                in.int32(),
                new TreeSet<>(in.list(RecordReader::text)),
                in.maybeText());
        ConsumerMember.State state = ConsumerMember.State.values()[in.int32()];
        member.restoreEpochs(state, in.int32(), in.int32());
        member.assigned().putAll(in.map(GroupRecords::readPartition, RecordReader::int32));
        member.revoking().putAll(in.map(GroupRecords::readPartition, RecordReader::int32));
        return member;
    }

    private static RecordWriter ownField(ShareGroup group) {
        RecordWriter out = new RecordWriter().length(group.topics().size());
        group.topics().forEach((topic, partitions) -> out.id(topic).int32(partitions));
        write(group.initialised(), out);
        out.length(group.members().size());
        for (ShareMember member : group.members()) {
            out.text(member.id())
                    .maybeText(member.rackId())
                    .text(member.clientId())
                    .text(member.clientHost())
                    .length(member.topics().size());
            member.topics().forEach(out::text);
            out.int32(member.epoch()).int32(member.previousEpoch());
            write(member.assigned(), out);
        }
        return out;
    }

    private static void write(Collection<AssignedPartition> partitions, RecordWriter out) {
        out.length(partitions.size());
        partitions.forEach(partition -> write(partition, out));
    }

    private static ShareGroup readShare(String id, RecordReader value) {
        int epoch = value.int32();
        value.int64(); // metadata hash
        RecordReader in = value.tags().field(OWN_TAG);
        ShareGroup group = new ShareGroup(id);
        group.restore(epoch, new TreeMap<>(in.map(RecordReader::id, RecordReader::int32)));
        group.initialised().addAll(in.list(GroupRecords::readPartition));
        for (int remaining = in.length(); remaining > 0; remaining--) {
            ShareMember member = new ShareMember(in.text());
            member.restore(in.maybeText(), in.text(), in.text(), new TreeSet<>(in.list(RecordReader::text)));
            member.restore(in.int32(), in.int32(), new TreeSet<>(in.list(GroupRecords::readPartition)));
            group.add(member);
        }
        return group;
    }

    private static AssignedPartition readPartition(RecordReader in) {
        return new AssignedPartition(in.id(), in.int32());
    }
}
