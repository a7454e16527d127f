package io.github.kafkatxn.processor;

import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/**
 * An input record in the memory of a lane, from poll to commit, together with its outputs once it is transformed.
 *
 * <p>One thread at a time works with it: a worker until {@link #transformed} is true, then the thread whose transaction
 * it is part of.
 */
final class BufferedRecord {
    final PartitionQueue queue;

    /** As it was read. The application only receives copies. */
    final ConsumerRecord<byte[], byte[]> input;

    /** The record after this one; guarded by {@link CommitQueue}, like the next two. */
    @Nullable
    BufferedRecord next;

    long number;
    long bytesBefore;

    /** The value of {@link PartitionQueue#polls} after the poll that returned this record. */
    int poll;

    volatile boolean transformed;

    /** Complete once the record is transformed. */
    List<ProducerRecord<byte[], byte[]>> outputs = List.of();

    private int outputBytes;

    /** Why the only output is a dead letter, if it is one. */
    @Nullable
    Throwable deadLetter;

    /** The records of the application's batch that ends here; they share the outputs of this record. */
    @Nullable
    List<BufferedRecord> batch;

    /** Another record of the same batch follows. */
    boolean continued;

    /** A batch with this record has failed: the transform is called for this record alone. */
    boolean alone;

    /** The record has joined a batch again after an outage. */
    boolean rejoined;

    /** Its last transaction has timed out after a split of record batches. One of its outputs may be too large. */
    boolean timedOutAfterSplit;

    /** Other records wait until this one is transformed; guarded by {@link TransformQueue}. */
    volatile boolean holdsOthers;

    /** Start of the last attempt, in {@link System#nanoTime()}. */
    volatile long startedAt;

    /** Whether an interrupt from outside the lane has ended an attempt. The first such attempt is not a failure. */
    boolean wasInterrupted;

    int failedAttempts;

    /** How often a database transform has rejected the record while its connection was broken. */
    int rejections;

    /**
     * Number of failed attempts that an outage has caused. Other failures do not reset it, because an unavailable
     * system also causes exceptions that the processor does not recognise.
     */
    int outageAttempts;

    /** Time of the first attempt that failed because of the current outage, in {@link System#nanoTime()}. */
    long waitingSince;

    /** The output topic that an attempt during the current outage has found missing, or null. */
    @Nullable
    String missingTopic;

    /** Time of the first attempt that has found that topic missing, in {@link System#nanoTime()}. */
    long waitingForTopicSince;

    /** When the next attempt is due, in {@link System#nanoTime()}. */
    long retryAt;

    BufferedRecord(PartitionQueue queue, ConsumerRecord<byte[], byte[]> input) {
        this.queue = queue;
        this.input = input;
    }

    /** Stores the size of this record's outputs, and updates the total of its partition. */
    void countOutputs(int bytes) {
        queue.outputBytes.addAndGet(bytes - outputBytes);
        outputBytes = bytes;
    }

    /** {@return its approximate size in memory, in bytes} */
    int size() {
        // A record that an interceptor has created may have no serialized sizes.
        int size = 200 + length(input.key()) + length(input.value());
        for (Header header : input.headers().toArray()) {
            size += 100 + header.key().length() + length(header.value());
        }
        return size;
    }

    private static int length(byte @Nullable [] bytes) {
        return bytes == null ? 0 : bytes.length;
    }

    /** {@return topic, partition and offset, for messages} */
    @Override
    public String toString() {
        return queue.partition + " offset " + input.offset();
    }
}
