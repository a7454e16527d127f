package io.github.kafkatxn.check.payments;

import io.github.kafkatxn.check.Application;
import io.github.kafkatxn.check.Instance;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * A loop on Kafka's own clients, with one mistake. Do not copy it.
 *
 * @param pay turns the value of an order into that of its payment
 */
record PlainLoop(Mistake mistake, UnaryOperator<String> pay) implements Application {
    PlainLoop(Mistake mistake) {
        this(mistake, order -> "paid " + order);
    }

    @Override
    public void run(Instance instance) {
        Set<String> seen = new HashSet<>();
        var producer = producer(instance);
        try (var consumer = consumer(instance)) {
            producer.initTransactions();
            consumer.subscribe(List.of("orders"));
            while (instance.isRunning()) {
                var orders = consumer.poll(Duration.ofMillis(100));
                try {
                    if (!orders.isEmpty()) {
                        transact(orders, producer, consumer, seen);
                    }
                } catch (KafkaException e) {
                    if (e instanceof TimeoutException && mistake == Mistake.RESEND_AFTER_TIMEOUT) {
                        producer.close(Duration.ZERO);
                        producer = producer(instance);
                        producer.initTransactions();
                    } else {
                        producer.abortTransaction(); // Throws if the producer is fenced, or its commit is in doubt.
                    }
                    rewind(orders, consumer);
                }
            }
        } finally {
            producer.close(Duration.ZERO);
        }
    }

    @SuppressWarnings({"removal", "FutureReturnValueIgnored"}) // A failed send fails the commit.
    private void transact(
            ConsumerRecords<String, String> orders,
            KafkaProducer<String, String> producer,
            KafkaConsumer<String, String> consumer,
            Set<String> seen) {
        producer.beginTransaction();
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        for (var order : orders) {
            long next = mistake == Mistake.NO_PLUS_ONE ? order.offset() : order.offset() + 1;
            offsets.put(new TopicPartition(order.topic(), order.partition()), new OffsetAndMetadata(next));
            if (mistake != Mistake.SEEN_SET || seen.add(order.key())) {
                producer.send(new ProducerRecord<>("payments", order.key(), pay.apply(order.value())));
            }
        }
        producer.flush();
        if (mistake == Mistake.COMMIT_SYNC) {
            producer.commitTransaction();
            consumer.commitSync(offsets);
        } else {
            var group = mistake == Mistake.NO_GROUP_METADATA
                    ? new ConsumerGroupMetadata("payment-service")
                    : consumer.groupMetadata();
            producer.sendOffsetsToTransaction(offsets, group);
            producer.commitTransaction();
        }
    }

    private void rewind(ConsumerRecords<String, String> orders, KafkaConsumer<String, String> consumer) {
        if (mistake == Mistake.REWIND_ONLY_IF_COMMITTED) {
            consumer.committed(consumer.assignment()).forEach((partition, offset) -> {
                if (offset != null) {
                    consumer.seek(partition, offset);
                }
            });
        } else if (mistake != Mistake.NO_REWIND) {
            for (TopicPartition partition : orders.partitions()) {
                consumer.seek(partition, orders.records(partition).getFirst().offset());
            }
        }
    }

    private static KafkaProducer<String, String> producer(Instance instance) {
        Map<String, Object> config = new HashMap<>(instance.producerConfig());
        config.put("transactional.id", "payments-" + instance.name());
        return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }

    private KafkaConsumer<String, String> consumer(Instance instance) {
        Map<String, Object> config = new HashMap<>(instance.consumerConfig());
        config.putAll(
                Map.of("group.id", "payment-service", "enable.auto.commit", false, "auto.offset.reset", "earliest"));
        if (mistake != Mistake.READ_UNCOMMITTED) {
            config.put("isolation.level", "read_committed");
        }
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }
}
