package io.github.kafkatxn.examples.manual;

import io.github.kafkatxn.apache.ApacheKafka;
import io.github.kafkatxn.metrics.TransactionMetrics;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.ShareProcessor;
import io.github.kafkatxn.processor.Topic;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.Serdes;

/** The Java code of the README and the guides. {@link ReadmeTest} compares it with them. */
final class ReadmeCode {
    private static final Topic<String, String> JOBS = Topic.of("jobs", Serdes::String, Serdes::String);
    private static final Topic<String, String> RESULTS = Topic.of("results", Serdes::String, Serdes::String);

    static final Topic<String, String> ORDERS = Topic.of("orders", Serdes::String, Serdes::String);
    static final Topic<String, String> PAYMENTS = Topic.of("payments", Serdes::String, Serdes::String);

    private ReadmeCode() {}

    static void outages(ProcessorBuilder<ExactlyOnceProcessor> builder) {
        builder.outage(exception -> exception instanceof BankClosedException);
    }

    static void batches(ProcessorBuilder<?> builder) {
        builder.onBatch(ORDERS, (orders, outputs) -> {
            Map<String, String> prices = loadPrices(orders);
            for (var order : orders) {
                outputs.send(PAYMENTS, order.key(), Objects.requireNonNull(prices.get(order.value()), "no price"));
            }
        });
    }

    private static Map<String, String> loadPrices(List<ConsumerRecord<String, String>> orders) {
        return Map.of(orders.getFirst().value(), "100 EUR");
    }

    static ShareProcessor shareGroup() {
        var processor = ShareProcessor.builder("localhost:9092", "workers")
                .on(JOBS, (job, outputs) -> outputs.send(RESULTS, job.key(), work(job.value())))
                .deadLetterTopic("jobs-dead")
                .maxDeadLettersInARow(10)
                .ledgerTopicPrefix("workers-ledger-")
                .build();
        processor.createTopics(Duration.ofSeconds(30));
        processor.configureGroup(Duration.ofSeconds(30));
        return processor;
    }

    static void createTopics(ExactlyOnceProcessor processor) {
        processor.createTopics();
    }

    static void preflight(ExactlyOnceProcessor processor) {
        processor.preflight(Duration.ofSeconds(10), List.of(PAYMENTS.name()));
        processor.start();
    }

    static void metrics(ProcessorBuilder<?> builder, MeterRegistry registry) {
        var metrics = TransactionMetrics.create(registry);
        builder.listener(metrics);
    }

    static TransactionMetrics taggedMetrics(ProcessorBuilder<?> builder, MeterRegistry registry, String name) {
        var metrics = TransactionMetrics.create(registry, Tags.of("processor", name), Tags.empty());
        builder.listener(metrics);
        return metrics;
    }

    static void broker() {
        try (ApacheKafka kafka = ApacheKafka.builder().brokers(3).start()) {
            int leader = kafka.leader("__transaction_state", 0);
            kafka.kill(leader);
            kafka.restart(leader);
        }
    }

    private static String work(String job) {
        return job;
    }

    static String toPayment(String order) {
        return order;
    }

    private static final class BankClosedException extends Exception {
        private static final long serialVersionUID = 1L;
    }
}
