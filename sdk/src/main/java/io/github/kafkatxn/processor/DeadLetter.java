package io.github.kafkatxn.processor;

import io.github.kafkatxn.internal.client.Causes;
import io.github.kafkatxn.internal.client.RecordData;
import io.github.kafkatxn.internal.client.RecordSize;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.internals.RecordHeader;

/**
 * Creates dead letters. They have the original key, value and headers, and additional headers with the origin of the
 * record and the reason.
 */
final class DeadLetter {
    private static final String PREFIX = "kafkatxn.dead-letter.";
    private static final int LONGEST_TEXT = 2_000;

    private DeadLetter() {}

    /** {@return the dead letter of a record, whose new headers are shortened or omitted if it would be too large} */
    static ProducerRecord<byte[], byte[]> of(Settings settings, BufferedRecord record, Throwable reason) {
        ConsumerRecord<byte[], byte[]> input = record.input;
        ProducerRecord<byte[], byte[]> letter = new ProducerRecord<>(
                String.valueOf(settings.deadLetterTopic),
                null,
                input.key(),
                input.value(),
                RecordData.copy(input.headers()));
        Map<String, String> reasons = new LinkedHashMap<>();
        reasons.put("topic", input.topic());
        reasons.put("partition", Integer.toString(input.partition()));
        reasons.put("offset", Long.toString(input.offset()));
        reasons.put("timestamp", Long.toString(input.timestamp()));
        reasons.put("group", settings.groupId);
        reasons.put("attempts", Integer.toString(record.failedAttempts));
        reasons.put("exception", reason.getClass().getName());
        reasons.put("message", Causes.withRoot(String.valueOf(reason.getMessage()), reason));
        int room = settings.sizeLimit.bytes() - RecordSize.of(letter) - 5;
        for (Map.Entry<String, String> each : reasons.entrySet()) {
            String name = PREFIX + each.getKey();
            int forText = room - RecordSize.of(new RecordHeader(name, new byte[0])) - 5;
            if (forText >= 0) {
                RecordHeader header = new RecordHeader(name, shortened(each.getValue(), forText));
                letter.headers().add(header);
                room -= RecordSize.of(header);
            }
        }
        return letter;
    }

    /** Cuts between characters, so that the bytes stay valid UTF-8. */
    private static byte[] shortened(String text, int maxBytes) {
        String part = text.length() > LONGEST_TEXT ? text.substring(0, LONGEST_TEXT) : text;
        byte[] bytes = part.getBytes(StandardCharsets.UTF_8);
        while (bytes.length > maxBytes) {
            part = part.substring(0, part.length() - Math.max(1, (bytes.length - maxBytes) / 4));
            bytes = part.getBytes(StandardCharsets.UTF_8);
        }
        return bytes;
    }
}
