package io.github.kafkatxn.cluster.internal.wire;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.jspecify.annotations.Nullable;

/**
 * The messages of TxnShareAcknowledge (KIP-1289, a draft), which kafka-clients does not contain. The API has one
 * version, 0. It is flexible: request header 2, response header 1.
 */
public final class TxnShareAcknowledgeData {
    /** The API key. The draft first used 93, but Apache Kafka 4.4.0 uses that key for another API. */
    public static final short KEY = 95;
    /** The name of the API. */
    public static final String NAME = "TxnShareAcknowledge";
    /** The only version. */
    public static final short VERSION = 0;

    /** The format of the API's messages. */
    static final MessageFormat FORMAT = new MessageFormat(
            KEY,
            NAME,
            () -> new Request(null, "", -1, (short) -1, "", -1, List.of()),
            () -> new Response(0, (short) 0, List.of()),
            _ -> 2,
            _ -> 1);

    private TxnShareAcknowledgeData() {}

    /**
     * The acknowledgement of a range of offsets.
     *
     * @param firstOffset the first offset
     * @param lastOffset the last offset
     * @param types the acknowledge types: 0 gap, 1 ACCEPT, 2 RELEASE, 3 REJECT; one type for all offsets, or one for
     *     each
     */
    public record Batch(long firstOffset, long lastOffset, List<Byte> types) {}

    /**
     * The acknowledgements of a partition.
     *
     * @param index the partition index
     * @param batches the acknowledgements
     */
    public record Partition(int index, List<Batch> batches) {}

    /**
     * The acknowledgements of a topic.
     *
     * @param topicId the topic id
     * @param partitions the acknowledgements of each partition
     */
    public record Topic(Uuid topicId, List<Partition> partitions) {}

    /**
     * The result for a partition.
     *
     * @param index the partition index
     * @param errorCode the error code, 0 if the acknowledgements were accepted
     * @param errorMessage the error message, or null
     */
    public record PartitionResult(
            int index, short errorCode, @Nullable String errorMessage) {}

    /**
     * The results for a topic.
     *
     * @param topicId the topic id
     * @param partitions the result for each partition
     */
    public record TopicResult(Uuid topicId, List<PartitionResult> partitions) {}

    /** A member's acknowledgements that become part of a producer's open transaction. */
    public static final class Request extends HandWrittenMessage {
        private @Nullable String transactionalId;
        private String groupId;
        private long producerId;
        private short producerEpoch;
        private String memberId;
        private int memberEpoch;
        private List<Topic> topics;

        /**
         * Creates a request.
         *
         * @param transactionalId the transactional id of the producer
         * @param groupId the share group
         * @param producerId the producer id
         * @param producerEpoch the producer epoch
         * @param memberId the member id
         * @param memberEpoch the member epoch
         * @param topics the acknowledgements
         */
        public Request(
                @Nullable String transactionalId,
                String groupId,
                long producerId,
                short producerEpoch,
                String memberId,
                int memberEpoch,
                List<Topic> topics) {
            super(KEY, VERSION);
            this.transactionalId = transactionalId;
            this.groupId = groupId;
            this.producerId = producerId;
            this.producerEpoch = producerEpoch;
            this.memberId = memberId;
            this.memberEpoch = memberEpoch;
            this.topics = List.copyOf(topics);
        }

        /**
         * Removes partitions from the request.
         *
         * @param wanted returns whether to keep a partition, given by topic id and partition index
         * @return whether the request still has partitions
         */
        public boolean retainPartitions(BiPredicate<Uuid, Integer> wanted) {
            topics = topics.stream()
                    .map(topic -> new Topic(
                            topic.topicId(),
                            topic.partitions().stream()
                                    .filter(partition -> wanted.test(topic.topicId(), partition.index()))
                                    .toList()))
                    .filter(topic -> !topic.partitions().isEmpty())
                    .toList();
            return !topics.isEmpty();
        }

        /**
         * Creates a response that reports an error for the request and for each partition.
         *
         * @param error the error
         * @return the response
         */
        public Response errorResponse(Errors error) {
            List<TopicResult> results = topics.stream()
                    .map(topic -> new TopicResult(
                            topic.topicId(),
                            topic.partitions().stream()
                                    .map(partition ->
                                            new PartitionResult(partition.index(), error.code(), error.message()))
                                    .toList()))
                    .toList();
            return new Response(0, error.code(), results);
        }

        /** {@return the transactional id of the producer} */
        public @Nullable String transactionalId() {
            return transactionalId;
        }

        /** {@return the share group} */
        public String groupId() {
            return groupId;
        }

        /** {@return the producer id} */
        public long producerId() {
            return producerId;
        }

        /** {@return the producer epoch} */
        public short producerEpoch() {
            return producerEpoch;
        }

        /** {@return the member id} */
        public String memberId() {
            return memberId;
        }

        /** {@return the member epoch} */
        public int memberEpoch() {
            return memberEpoch;
        }

        /** {@return the acknowledgements} */
        public List<Topic> topics() {
            return topics;
        }

        @Override
        void writeFields(Writer out) {
            out.nullableString(transactionalId);
            out.string(groupId);
            out.to().writeLong(producerId);
            out.to().writeShort(producerEpoch);
            out.string(memberId);
            out.to().writeInt(memberEpoch);
            out.array(topics, (topic, toTopic) -> {
                toTopic.to().writeUuid(topic.topicId());
                toTopic.array(topic.partitions(), (partition, toPartition) -> {
                    toPartition.to().writeInt(partition.index());
                    toPartition.array(partition.batches(), (batch, toBatch) -> {
                        toBatch.to().writeLong(batch.firstOffset());
                        toBatch.to().writeLong(batch.lastOffset());
                        toBatch.to().writeUnsignedVarint(batch.types().size() + 1);
                        batch.types().forEach(toBatch.to()::writeByte);
                    });
                });
            });
        }

        @Override
        void readFields(Reader in) {
            transactionalId = in.nullableString();
            groupId = in.string();
            producerId = in.from().readLong();
            producerEpoch = in.from().readShort();
            memberId = in.string();
            memberEpoch = in.from().readInt();
            topics = in.array(topic -> new Topic(
                    topic.from().readUuid(),
                    topic.array(partition -> new Partition(
                            partition.from().readInt(),
                            partition.array(batch -> new Batch(
                                    batch.from().readLong(), batch.from().readLong(), batch.bytes()))))));
        }

        @Override
        public Message duplicate() {
            return new Request(transactionalId, groupId, producerId, producerEpoch, memberId, memberEpoch, topics);
        }
    }

    /** The response. */
    public static final class Response extends HandWrittenMessage {
        private int throttleTimeMs;
        private short errorCode;
        private List<TopicResult> topics;

        /**
         * Creates a response.
         *
         * @param throttleTimeMs how long the client must wait before its next request
         * @param errorCode the error code of the whole request
         * @param topics the result for each partition
         */
        public Response(int throttleTimeMs, short errorCode, List<TopicResult> topics) {
            super(KEY, VERSION);
            this.throttleTimeMs = throttleTimeMs;
            this.errorCode = errorCode;
            this.topics = List.copyOf(topics);
        }

        /**
         * Adds results for more partitions.
         *
         * @param more the results; their topics may already be in the response
         */
        public void add(List<TopicResult> more) {
            List<TopicResult> all = new ArrayList<>(topics);
            all.addAll(more);
            topics = List.copyOf(all);
        }

        /** {@return how long the client must wait before its next request} */
        public int throttleTimeMs() {
            return throttleTimeMs;
        }

        /** {@return the error code of the whole request} */
        public short errorCode() {
            return errorCode;
        }

        /** {@return the result for each partition} */
        public List<TopicResult> topics() {
            return topics;
        }

        @Override
        void writeFields(Writer out) {
            out.to().writeInt(throttleTimeMs);
            out.to().writeShort(errorCode);
            out.array(topics, (topic, toTopic) -> {
                toTopic.to().writeUuid(topic.topicId());
                toTopic.array(topic.partitions(), (partition, toPartition) -> {
                    toPartition.to().writeInt(partition.index());
                    toPartition.to().writeShort(partition.errorCode());
                    toPartition.nullableString(partition.errorMessage());
                });
            });
        }

        @Override
        void readFields(Reader in) {
            throttleTimeMs = in.from().readInt();
            errorCode = in.from().readShort();
            topics = in.array(topic -> new TopicResult(
                    topic.from().readUuid(),
                    topic.array(partition -> new PartitionResult(
                            partition.from().readInt(), partition.from().readShort(), partition.nullableString()))));
        }

        @Override
        public Message duplicate() {
            return new Response(throttleTimeMs, errorCode, topics);
        }
    }
}
