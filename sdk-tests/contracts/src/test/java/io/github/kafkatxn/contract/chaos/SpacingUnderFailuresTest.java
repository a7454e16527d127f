package io.github.kafkatxn.contract.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.github.kafkatxn.apache.ApacheKafka;
import io.github.kafkatxn.internal.client.ProducerClientListener;
import io.github.kafkatxn.loop.RecordLoop;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionListener;
import io.github.kafkatxn.producer.TransactionStats;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.assertj.core.util.introspection.FieldSupport;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A loop and a processor copy 200 records per second on three real brokers, and a producer commits one transaction
 * after another. A program spaces its requests whenever the leaders have held its records. Each failure waits until the
 * producer does so. Each broker is killed once and paused once, so the failures meet the leaders and the coordinators.
 */
@Tag("nightly")
class SpacingUnderFailuresTest {
    private static final Duration LIMIT = Duration.ofMinutes(3);
    private static final int PARTITIONS = 3;

    @AutoClose("shutdownNow")
    private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(3);

    private final AtomicInteger commitsOfLoop = new AtomicInteger();
    private final AtomicInteger commitsOfProducer = new AtomicInteger();
    private final AtomicInteger callsOfProcessor = new AtomicInteger();
    private final List<Future<?>> programs = new ArrayList<>();
    private final SpacedCommits spaced = new SpacedCommits();
    private volatile boolean runs = true;

    @Test
    void everyRecordIsCommittedOnce() {
        try (ApacheKafka kafka = ApacheKafka.builder()
                        .brokers(3)
                        .heapMiB(384)
                        .quickStart()
                        .start();
                Topics topics = new Topics(kafka)) {
            String in = topics.create("in");
            String ofLoop = topics.create("loop");
            String ofProcessor = topics.create("processor");
            String ofProducer = topics.create("producer");
            programs.add(threads.submit(() -> copy(kafka, in, ofLoop)));
            Future<List<String>> produced = threads.submit(() -> produce(kafka, ofProducer));
            programs.add(produced);

            try (Processor processor = processor(kafka, in, ofProcessor)) {
                processor.start();
                failEachBroker(kafka, topics, in);

                List<String> inputs = topics.committedValues(in);
                for (String out : List.of(ofLoop, ofProcessor)) {
                    await().atMost(LIMIT)
                            .until(() ->
                                    hasEnded() || topics.committedValues(out).size() >= inputs.size());
                }
                runs = false;
                assertThat(programs).allSatisfy(program -> assertThat(program).succeedsWithin(LIMIT));
            }

            List<String> inputs = sorted(topics.committedValues(in));
            assertThat(sorted(topics.committedValues(ofLoop))).isEqualTo(inputs);
            assertThat(sorted(topics.committedValues(ofProcessor))).isEqualTo(inputs);
            assertThat(produced)
                    .succeedsWithin(LIMIT)
                    .satisfies(committed ->
                            assertThat(sorted(committed)).isEqualTo(sorted(topics.committedValues(ofProducer))));
        }
    }

    private void failEachBroker(ApacheKafka kafka, Topics topics, String in) {
        try (KafkaProducer<String, String> upstream = upstream(kafka)) {
            Future<?> feed = threads.scheduleWithFixedDelay(
                    () -> {
                        String value = topics.newName("input");
                        var _ = upstream.send(new ProducerRecord<>(in, value, value));
                    },
                    0,
                    5,
                    TimeUnit.MILLISECONDS);
            for (int broker : kafka.brokerIds()) {
                duringCommits(() -> kafka.kill(broker), () -> kafka.restart(broker));
                topics.awaitAllInSync(in);
                duringCommits(() -> kafka.pause(broker), () -> kafka.resume(broker));
                topics.awaitAllInSync(in);
            }
            feed.cancel(false);
        }
    }

    /** The programs continue before the failure, and again before the repair. */
    private void duringCommits(Runnable failure, Runnable repair) {
        awaitProgress();
        int before = spaced.count.get();
        await("a transaction with spaced requests").atMost(LIMIT).until(() -> spaced.count.get() > before);
        failure.run();
        awaitProgress();
        repair.run();
    }

    private void awaitProgress() {
        for (AtomicInteger count : List.of(commitsOfLoop, commitsOfProducer, callsOfProcessor)) {
            int target = count.get() + 30;
            await().atMost(LIMIT).until(() -> count.get() >= target || hasEnded());
        }
        assertThat(programs).noneMatch(Future::isDone);
    }

    private boolean hasEnded() {
        return programs.stream().anyMatch(Future::isDone);
    }

    private void copy(ApacheKafka kafka, String in, String out) {
        Topic<String, String> output = topic(out);
        try (RecordLoop loop = RecordLoop.builder(settings(kafka, "loop"))
                .on(topic(in), (record, outputs) -> outputs.send(output, record.key(), record.value()))
                .consumerProperty("request.timeout.ms", 2_000)
                .consume("loop")) {
            while (runs) {
                // After STOP, the next call throws.
                var result = loop.transact(Duration.ofMillis(200));
                if (result.isSuccess() && result.orElseThrow().inputs() > 0) {
                    commitsOfLoop.incrementAndGet();
                }
            }
        }
    }

    private Processor processor(ApacheKafka kafka, String in, String out) {
        Topic<String, String> output = topic(out);
        return ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "processor")
                .producerProperty("request.timeout.ms", 2_000)
                .consumerProperty("request.timeout.ms", 2_000)
                .on(topic(in), (record, outputs) -> {
                    callsOfProcessor.incrementAndGet();
                    outputs.send(output, record.key(), record.value());
                })
                .build();
    }

    /** {@return the values of the transactions whose commit has succeeded} */
    private List<String> produce(ApacheKafka kafka, String out) {
        List<String> committed = new ArrayList<>();
        try (var producer = TransactionalProducer.create(
                settings(kafka, "producer").toBuilder().listener(spaced).build(),
                StringSerializer::new,
                StringSerializer::new)) {
            TxnResult.repeat(producer::init, () -> true).orElseThrow();
            for (int number = 0; runs; number++) {
                var transaction = producer.beginTransaction().orElseThrow();
                List<String> values = new ArrayList<>();
                for (int partition = 0; partition < PARTITIONS; partition++) {
                    values.add(number + "-" + partition);
                    var _ = transaction.send(new ProducerRecord<>(out, partition, null, values.get(partition)));
                }
                if (TxnResult.repeat(transaction::commit, () -> true).isSuccess()) {
                    committed.addAll(values);
                    commitsOfProducer.incrementAndGet();
                } else {
                    TxnResult.repeat(transaction::abort, () -> true).orElseThrow();
                }
            }
        }
        return committed;
    }

    /** Counts the commits after which the client of a producer spaces its requests. No meter shows that. */
    private static final class SpacedCommits implements TransactionListener, ProducerClientListener {
        final AtomicInteger count = new AtomicInteger();
        private volatile Object periods;

        @Override
        public void onClientCreated(Producer<?, ?> client) {
            periods = field(client, "sender.client.spacing.periods");
        }

        @Override
        public void onClientClosed(Producer<?, ?> client) {}

        @Override
        public void onEnd(String id, Outcome outcome, TransactionStats stats, Optional<TxnError> error) {
            if (outcome == Outcome.COMMITTED && (int) field(periods, "left") > 0) {
                count.incrementAndGet();
            }
        }

        private static Object field(Object owner, String name) {
            return FieldSupport.EXTRACTION.fieldValue(name, Object.class, owner);
        }
    }

    private static ProducerSettings settings(ApacheKafka kafka, String transactionalId) {
        return ProducerSettings.builder()
                .bootstrapServers(kafka.bootstrapServers())
                .transactionalId(transactionalId)
                .property("request.timeout.ms", 2_000)
                .build();
    }

    private static Topic<String, String> topic(String name) {
        return Topic.of(name, Serdes::String, Serdes::String);
    }

    private static List<String> sorted(List<String> values) {
        return values.stream().sorted().toList();
    }

    private static KafkaProducer<String, String> upstream(ApacheKafka kafka) {
        Map<String, Object> config = new HashMap<>(kafka.adminConfig());
        config.put("request.timeout.ms", 2_000);
        // A new leader can reject the first batch and accept the second. It then never accepts the first one.
        config.put("max.in.flight.requests.per.connection", 1);
        return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }
}
