package io.github.kafkatxn.deadletter;

import java.time.Instant;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * A dead letter. {@link DeadLetters} returns only those that have been neither replayed nor discarded.
 *
 * @param id selects this dead letter in {@link LetterFilter#of}. It is safe in a URL, and never selects another dead
 *     letter, even if the dead-letter topic is created again
 * @param record the record in the dead-letter topic, with the original key and value, and with all headers
 * @param inputTopic the topic of the record that has failed
 * @param inputPartition its partition
 * @param inputOffset its offset
 * @param failedAt the timestamp of the record in the dead-letter topic
 * @param attempts the number of failed attempts, or 0 if the dead letter does not say
 * @param exception the class name of the exception, or {@code (unknown)} if the dead letter does not say
 * @param message the message of the exception; may be empty
 */
public record Letter(
        String id,
        ConsumerRecord<byte[], byte[]> record,
        String inputTopic,
        int inputPartition,
        long inputOffset,
        Instant failedAt,
        int attempts,
        String exception,
        String message) {}
