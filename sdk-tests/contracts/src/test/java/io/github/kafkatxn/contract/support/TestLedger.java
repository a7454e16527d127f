package io.github.kafkatxn.contract.support;

import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static io.github.kafkatxn.contract.support.ClusterProbe.helperConfig;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.SharePartitionOffsetInfo;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** The ledger of a test. Plays another member of the group, and writes its claims as the reference describes them. */
public record TestLedger(KafkaTarget target, ClusterProbe probe, TopicsFixture.Topics topics) {

    public String prefix() {
        return topics.group() + "-ledger-";
    }

    public String name() {
        return prefix() + topics.in();
    }

    private TopicPartition first() {
        return new TopicPartition(name(), 0);
    }

    public void create() {
        short replicas = (short) input().partitions().get(0).replicas().size();
        NewTopic topic = new NewTopic(name(), topics.partitions(), replicas).configs(Map.of("retention.ms", "-1"));
        get(probe.admin().createTopics(List.of(topic)).all());
        probe.awaitLeaders(name(), topics.partitions());
    }

    private TopicDescription input() {
        return get(probe.admin().describeTopics(List.of(topics.in())).allTopicNames())
                .get(topics.in());
    }

    /** {@return the first offset of partition 0} */
    public long beginning() {
        return get(probe.admin()
                        .listOffsets(Map.of(first(), OffsetSpec.earliest()))
                        .partitionResult(first()))
                .offset();
    }

    public void deleteBefore(long offset) {
        get(probe.admin()
                .deleteRecords(Map.of(first(), RecordsToDelete.beforeOffset(offset)))
                .all());
    }

    /** {@return whether the group has acknowledged all records of partition 0} Its stored start offset can lag. */
    boolean isInputFinished() {
        SharePartitionOffsetInfo info = get(probe.admin()
                        .listShareGroupOffsets(Map.of(topics.group(), new ListShareGroupOffsetsSpec()))
                        .partitionsToOffsetInfo(topics.group()))
                .get(topics.partition(0));
        return info != null && info.lag().equals(Optional.of(0L));
    }

    /** {@return the value of a claim for one record of partition 0} */
    public byte[] claim(String group, long floor, long cut, long offset) {
        byte[] name = group.getBytes(StandardCharsets.UTF_8);
        ByteBuffer value = ByteBuffer.allocate(73 + name.length);
        value.put((byte) 1).putInt(name.length).put(name);
        for (Uuid id : List.of(input().topicId(), Uuid.randomUuid())) {
            value.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
        }
        return value.putLong(floor)
                .putLong(cut)
                .putInt(1)
                .putLong(offset)
                .putLong(offset)
                .array();
    }

    /** {@return a producer whose open transaction has only this record in partition 0 of the ledger} */
    @SuppressWarnings("FutureReturnValueIgnored") // The end of the transaction reports a failure.
    public KafkaProducer<byte[], byte[]> begin(byte[] value) {
        Map<String, Object> config = helperConfig(target.adminConfig());
        config.put("transactional.id", "rival-" + Uuid.randomUuid());
        config.put("transaction.timeout.ms", 300_000);
        var producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
        producer.initTransactions();
        producer.beginTransaction();
        producer.send(new ProducerRecord<>(name(), 0, null, value));
        producer.flush();
        return producer;
    }

    /** {@return the open transaction of a rival, which has claimed one record of partition 0} */
    public KafkaProducer<byte[], byte[]> beginClaim(long offset) {
        return begin(claim(topics.group(), 0, 0, offset));
    }

    /** Lets a rival commit the output of its record. */
    @SuppressWarnings("FutureReturnValueIgnored") // The commit reports a failure.
    public void commitWithOutput(KafkaProducer<byte[], byte[]> rival, String value) {
        rival.send(new ProducerRecord<>(topics.out(), value.getBytes(StandardCharsets.UTF_8)));
        rival.commitTransaction();
    }

    /** Commits any record in partition 0. */
    public void append(byte[] value) {
        try (var producer = begin(value)) {
            producer.commitTransaction();
        }
        probe.awaitNoOpenTransaction(name());
    }
}
