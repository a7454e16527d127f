package io.github.kafkatxn.examples;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.ApplicationRecoverableException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** {@link PayOrders} before its move to this library. The guide {@code migration.md} quotes it. */
@SuppressWarnings("FutureReturnValueIgnored") // If a record fails, the commit fails.
final class PayOrdersWithKafkaProducer {
    private final Map<String, Object> producerProperties;
    private final KafkaConsumer<String, String> consumer;
    private KafkaProducer<String, String> producer;
    volatile boolean running = true;

    PayOrdersWithKafkaProducer(Map<String, Object> producerProperties, Map<String, Object> consumerProperties) {
        var properties = new HashMap<>(consumerProperties);
        properties.put("group.id", "payment-service");
        properties.put("enable.auto.commit", false);
        properties.put("isolation.level", "read_committed");
        properties.put("auto.offset.reset", "earliest");
        // With the other protocol, committed() can return null instead of a timeout, and the seek would repeat orders.
        properties.put("group.protocol", "classic");
        this.consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer());
        this.producerProperties = producerProperties;
        this.producer = new KafkaProducer<>(producerProperties, new StringSerializer(), new StringSerializer());
    }

    void run() {
        try (consumer) {
            consumer.subscribe(List.of("orders"));
            repeatAfterTimeouts(producer::initTransactions);
            while (running) {
                try {
                    payNextOrders();
                } catch (InvalidConfigurationException e) {
                    throw e;
                } catch (ApplicationRecoverableException e) { // for example ProducerFencedException
                    replaceProducer();
                    seekToCommittedOffsets();
                } catch (KafkaException e) {
                    abortOrReplaceProducer();
                    seekToCommittedOffsets();
                }
            }
        } finally {
            producer.close();
        }
    }

    private void payNextOrders() {
        var orders = consumer.poll(Duration.ofSeconds(1));
        if (orders.isEmpty()) {
            return;
        }
        var member = consumer.groupMetadata();
        producer.beginTransaction();
        for (var order : orders) {
            producer.send(new ProducerRecord<>("payments", order.key(), "paid " + order.value()));
        }
        producer.sendOffsetsToTransaction(orders.nextOffsets(), member);
        repeatAfterTimeouts(producer::commitTransaction); // After a timeout, an abort is not allowed.
    }

    private void abortOrReplaceProducer() {
        try {
            producer.abortTransaction();
        } catch (KafkaException | IllegalStateException e) {
            replaceProducer();
        }
    }

    private void replaceProducer() {
        producer.close(Duration.ZERO);
        producer = new KafkaProducer<>(producerProperties, new StringSerializer(), new StringSerializer());
        repeatAfterTimeouts(producer::initTransactions);
    }

    private void seekToCommittedOffsets() {
        repeatAfterTimeouts(() -> consumer.committed(consumer.assignment()).forEach((partition, offset) -> {
            if (offset == null) {
                consumer.seekToBeginning(List.of(partition));
            } else {
                consumer.seek(partition, offset);
            }
        }));
    }

    private void repeatAfterTimeouts(Runnable call) {
        while (running) {
            try {
                call.run();
                return;
            } catch (TimeoutException e) {
                System.out.println("Trying again: " + e.getMessage());
            }
        }
    }
}
