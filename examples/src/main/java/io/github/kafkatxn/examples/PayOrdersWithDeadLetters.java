package io.github.kafkatxn.examples;

import static io.github.kafkatxn.result.TxnResult.repeat;

import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionalProducer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.RecordDeserializationException;

/**
 * Replaces the method {@code pay} of {@code PayOrders}. It writes a dead letter for each order that is unreadable, or
 * whose payment is refused. Create one object for the whole program, because it counts the refusals.
 *
 * <p>Give the consumer {@code fetch.max.wait.ms=20}. After each refused record, the consumer fetches the orders again,
 * but first waits for its open fetch. With Kafka's default, each one so costs half a second. The price of the setting:
 * an idle consumer sends 50 requests a second to each leader of its partitions, instead of two.
 */
@SuppressWarnings("FutureReturnValueIgnored") // If a record fails, the commit fails.
final class PayOrdersWithDeadLetters {
    final Map<String, Integer> refusals = new HashMap<>();
    private final KafkaConsumer<String, String> consumer;
    private final TransactionalProducer<String, String> producer;
    private final BooleanSupplier running;

    PayOrdersWithDeadLetters(
            KafkaConsumer<String, String> consumer,
            TransactionalProducer<String, String> producer,
            BooleanSupplier running) {
        this.consumer = consumer;
        this.producer = producer;
        this.running = running;
    }

    /** Runs one transaction. If no single record is to blame for its failure, the caller follows the action. */
    void pay() {
        try (var transaction = producer.beginTransaction().orElseThrow()) {
            var sources = new ArrayList<String>(); // one entry for each send
            for (var order : pollOrSkip(transaction, sources)) {
                String source = order.topic() + "-" + order.partition() + "@" + order.offset();
                sources.add(source);
                switch (refusals.getOrDefault(source, 0)) {
                    case 0 -> transaction.send(new ProducerRecord<>("payments", order.key(), "paid " + order.value()));
                    case 1 -> transaction.send(new ProducerRecord<>("orders-dead", source, order.value()));
                    default -> transaction.send(new ProducerRecord<>("orders-dead", source, "see the input"));
                }
            }
            var result = repeat(transaction::commit, running);
            var refused = transaction.refusedRecord();
            if (refused.isPresent() && refusals.merge(sources.get(refused.getAsInt()), 1, Integer::sum) <= 2) {
                return; // The next poll returns the same orders.
            }
            result.orElseThrow();
            sources.forEach(refusals::remove);
        }
    }

    /** An outage of a schema registry causes the same exception, so with a registry, look at its cause first. */
    private ConsumerRecords<String, String> pollOrSkip(Transaction<String, String> transaction, List<String> sources) {
        try {
            return transaction.poll(consumer, Duration.ofSeconds(1));
        } catch (RecordDeserializationException e) {
            String source = e.topicPartition() + "@" + e.offset();
            sources.add(source);
            transaction.send(new ProducerRecord<>("orders-dead", source, "see the input"));
            try {
                consumer.seek(e.topicPartition(), e.offset() + 1); // The commit adds this offset.
            } catch (IllegalStateException lost) { // With group.protocol=consumer, a partition can go at any time.
                transaction.fail(lost);
            }
            return ConsumerRecords.empty();
        }
    }
}
