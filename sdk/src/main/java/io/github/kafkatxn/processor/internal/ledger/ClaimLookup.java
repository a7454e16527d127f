package io.github.kafkatxn.processor.internal.ledger;

import io.github.kafkatxn.internal.client.Polls;
import io.github.kafkatxn.internal.client.RenewingClient;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;

/** Finds out with {@code read_committed} how the transactions of claims have ended. Only one thread uses it. */
final class ClaimLookup {
    static final Duration POLL = Duration.ofMillis(100);

    /** The positions of the consumer, by input partition. A needless seek would discard a slow response. */
    private final Map<TopicPartition, Long> positions = new HashMap<>();

    private final LedgerTopics topics;
    private final LedgerReader reader;
    private final RenewingClient<Consumer<byte[], byte[]>> consumer;

    ClaimLookup(LedgerTopics topics, LedgerReader reader, RenewingClient<Consumer<byte[], byte[]>> consumer) {
        this.topics = topics;
        this.reader = reader;
        this.consumer = consumer;
    }

    /**
     * Polls once, and gives the outcomes to the views. An open transaction at or before an offset hides its outcome.
     *
     * @param from for each input partition, the ledger offset of the first claim in question
     */
    void lookUp(Map<TopicPartition, Long> from) {
        Consumer<byte[], byte[]> client = consumer.get();
        if (client.assignment().isEmpty()) {
            positions.clear();
        }
        if (!positions.keySet().equals(from.keySet())) {
            client.assign(from.keySet().stream().map(topics::ledgerOf).toList());
        }
        from.forEach((input, offset) -> {
            if (!offset.equals(positions.get(input))) {
                client.seek(topics.ledgerOf(input), offset);
            }
        });
        positions.clear();
        try {
            ConsumerRecords<byte[], byte[]> records = client.poll(POLL);
            if (records.nextOffsets().isEmpty()) {
                positions.putAll(from);
            } else {
                // In a topic that was created again, the same offsets belong to other claims.
                topics.confirm(from.keySet().stream().map(TopicPartition::topic).toList());
                from.forEach((input, offset) -> positions.put(input, report(input, offset, records)));
            }
        } catch (OffsetOutOfRangeException e) {
            reader.forget(from.keySet().stream()
                    .filter(input -> e.partitions().contains(topics.ledgerOf(input)))
                    .toList());
        }
    }

    /** {@return the new position} */
    private long report(TopicPartition input, long from, ConsumerRecords<byte[], byte[]> records) {
        TopicPartition ledger = topics.ledgerOf(input);
        OffsetAndMetadata next = records.nextOffsets().get(ledger);
        if (next == null) {
            return from;
        }
        Set<Long> committed = Polls.records(records.records(ledger)).stream()
                .map(ConsumerRecord::offset)
                .collect(Collectors.toSet());
        reader.withView(input, view -> {
            view.lookedUp(from, next.offset(), committed);
            return true;
        });
        return next.offset();
    }

    void close() {
        consumer.close(Duration.ZERO);
    }
}
