package io.github.kafkatxn.bench;

import io.github.kafkatxn.apache.ApacheKafka;
import io.github.kafkatxn.check.Application;
import io.github.kafkatxn.check.Instance;
import io.github.kafkatxn.check.payments.Payments;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Repeats a counterexample of {@link CheckBenchmark} on Apache Kafka, with the default timeouts of the clients. */
final class LateCommitBenchmark {
    /** A little longer than the default of {@code max.block.ms}. */
    private static final Duration SILENCE = Duration.ofSeconds(65);

    private static final Duration LIMIT = Duration.ofMinutes(3);

    private record Subject(Application application, String producerClientId) {}

    private LateCommitBenchmark() {}

    static void run() throws Exception {
        Map<String, Subject> subjects = new LinkedHashMap<>();
        subjects.put("spring", new Subject(PeerPayments::spring, "app-1"));
        subjects.put("spring-waiting", new Subject(PeerPayments::springWaiting, "app-1"));
        subjects.put("streams", new Subject(PeerPayments::streams, "app-StreamThread-1-producer"));
        subjects.put("loop", new Subject(Payments::loop, "app"));
        subjects.put("processor", new Subject(Payments::processor, "app-0-0"));
        Report report = new Report("late-commit");
        for (var subject : Rounds.selected(subjects).entrySet()) {
            try (ApacheKafka kafka = ApacheKafka.builder()
                            .quickStart()
                            .longBrokerSessionTimeout()
                            .relayed()
                            .start();
                    Admin admin = Admin.create(kafka.adminConfig())) {
                admin.createTopics(
                                List.of(new NewTopic("orders", 1, (short) 1), new NewTopic("payments", 1, (short) 1)))
                        .all()
                        .get();
                report.add("%s %s", subject.getKey(), payTwoOrders(kafka, subject.getValue()));
            }
        }
        report.print();
    }

    private static List<String> payTwoOrders(ApacheKafka kafka, Subject subject) throws Exception {
        Map<String, Object> config = new HashMap<>(kafka.relayedConfig());
        config.put("client.id", "app");
        AtomicBoolean running = new AtomicBoolean(true);
        var instance = new FutureTask<>(() -> {
            subject.application().run(new Instance("a", config, config, running::get));
            return true;
        });
        try (var orders = new KafkaProducer<>(kafka.adminConfig(), new StringSerializer(), new StringSerializer())) {
            orders.send(new ProducerRecord<>("orders", "key", "1")).get();
            try (var held = kafka.relay().holdResponses(ApiKeys.END_TXN, subject.producerClientId())) {
                new Thread(instance, "payments").start();
                held.await();
                Thread.sleep(SILENCE);
            }
            orders.send(new ProducerRecord<>("orders", "key", "2")).get();
            List<String> payments = readUntil("paid 2", kafka);
            running.set(false);
            instance.get(LIMIT.toSeconds(), TimeUnit.SECONDS);
            return payments;
        } finally {
            running.set(false);
        }
    }

    private static List<String> readUntil(String last, ApacheKafka kafka) {
        Map<String, Object> config = new HashMap<>(kafka.adminConfig());
        config.putAll(Map.of("isolation.level", "read_committed", "auto.offset.reset", "earliest"));
        List<String> payments = new ArrayList<>();
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(new TopicPartition("payments", 0)));
            long start = System.nanoTime();
            while (!payments.contains(last) && System.nanoTime() - start < LIMIT.toNanos()) {
                consumer.poll(Duration.ofSeconds(1)).forEach(payment -> payments.add(payment.value()));
            }
        }
        return payments;
    }
}
