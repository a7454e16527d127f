package io.github.kafkatxn.examples;

import static io.github.kafkatxn.result.TxnResult.repeat;

import io.github.kafkatxn.producer.Consumers;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.TxnException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Does the work of {@link PayOrders}, but polls the consumer itself. So it needs the offsets and the seek too. */
@SuppressWarnings("FutureReturnValueIgnored") // If a record or the offsets fail, the commit fails.
final class PayOrdersWithOwnPolls {
    private final KafkaConsumer<String, String> consumer;
    private final TransactionalProducer<String, String> producer;
    volatile boolean running = true;

    PayOrdersWithOwnPolls(ProducerSettings settings, Map<String, Object> consumerProperties) {
        var properties = new HashMap<>(consumerProperties);
        properties.put("group.id", "payment-service");
        properties.put("enable.auto.commit", false); // Otherwise a failure loses orders.
        properties.put("isolation.level", "read_committed");
        properties.putIfAbsent("auto.offset.reset", "earliest");
        consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer());
        producer = TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new);
    }

    void run() {
        try (consumer;
                producer) {
            consumer.subscribe(List.of("orders"));
            repeat(producer::init, () -> running).orElseThrow();
            while (running) {
                payNextOrders();
            }
        }
    }

    private void payNextOrders() {
        var orders = consumer.poll(Duration.ofSeconds(1));
        if (orders.isEmpty()) {
            return;
        }
        var member = consumer.groupMetadata(); // right after poll(), so that a rebalance fails the offsets
        try (var transaction = producer.beginTransaction().orElseThrow()) {
            for (var order : orders) {
                transaction.send(new ProducerRecord<>("payments", order.key(), "paid " + order.value()));
            }
            transaction.sendOffsetsToTransaction(orders.nextOffsets(), member);
            repeat(transaction::commit, () -> running).orElseThrow();
        } catch (TxnException e) {
            switch (e.error().action()) {
                case ABORT_AND_REPLAY, ABORT_AND_RESET_POSITIONS -> {}
                case RECREATE -> repeat(producer::recreate, () -> running).orElseThrow();
                case RETRY_CALL, STOP -> throw e;
            }
            Consumers.rewind(consumer, orders, e.error(), () -> running); // Otherwise the next poll skips these orders.
        }
    }
}
