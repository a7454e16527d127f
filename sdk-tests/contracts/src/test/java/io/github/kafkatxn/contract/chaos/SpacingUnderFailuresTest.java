package io.github.kafkatxn.contract.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.github.kafkatxn.apache.ApacheKafka;
import io.github.kafkatxn.loop.RecordLoop;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.ProducerSettings;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A loop copies 200 records per second on three real brokers. Each broker is killed once and paused once, so the
 * failures meet the leaders and both coordinators.
 */
@Tag("nightly")
class SpacingUnderFailuresTest {
    private static final Duration LIMIT = Duration.ofMinutes(3);

    @AutoClose("shutdownNow")
    private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(2);

    private final AtomicInteger commits = new AtomicInteger();
    private volatile boolean copies = true;

    @Test
    void everyInputRecordIsCommittedOnce() {
        try (ApacheKafka kafka = ApacheKafka.builder()
                        .brokers(3)
                        .heapMiB(384)
                        .quickStart()
                        .start();
                Topics topics = new Topics(kafka)) {
            String in = topics.create("in");
            String out = topics.create("out");
            Future<?> loop = threads.submit(() -> copy(kafka, in, out));

            try (KafkaProducer<String, String> upstream = upstream(kafka)) {
                Future<?> feed = threads.scheduleWithFixedDelay(
                        () -> {
                            String value = topics.newName("input");
                            var unused = upstream.send(new ProducerRecord<>(in, value, value));
                        },
                        0,
                        5,
                        TimeUnit.MILLISECONDS);
                for (int broker : kafka.brokerIds()) {
                    duringCommits(loop, () -> kafka.kill(broker), () -> kafka.restart(broker));
                    topics.awaitAllInSync(out);
                    duringCommits(loop, () -> kafka.pause(broker), () -> kafka.resume(broker));
                    topics.awaitAllInSync(out);
                }
                feed.cancel(false);
            }

            List<String> inputs = topics.committedValues(in);
            await().atMost(LIMIT)
                    .until(() -> loop.isDone() || topics.committedValues(out).size() >= inputs.size());
            copies = false;
            assertThat(loop).succeedsWithin(LIMIT);
            assertThat(topics.committedValues(out).stream().sorted().toList())
                    .isEqualTo(inputs.stream().sorted().toList());
        }
    }

    /** The loop commits before the failure, and again before the repair. */
    private void duringCommits(Future<?> loop, Runnable failure, Runnable repair) {
        awaitCommits(loop);
        failure.run();
        awaitCommits(loop);
        repair.run();
    }

    private void awaitCommits(Future<?> loop) {
        int target = commits.get() + 30;
        await().atMost(LIMIT).until(() -> commits.get() >= target || loop.isDone());
        assertThat(loop).isNotDone();
    }

    private void copy(ApacheKafka kafka, String in, String out) {
        ProducerSettings settings = ProducerSettings.builder()
                .bootstrapServers(kafka.bootstrapServers())
                .transactionalId("loop")
                .transactionTimeout(Duration.ofSeconds(15))
                .property("request.timeout.ms", 2_000)
                .build();
        Topic<String, String> output = Topic.of(out, Serdes::String, Serdes::String);
        try (RecordLoop loop = RecordLoop.builder(settings)
                .on(
                        Topic.of(in, Serdes::String, Serdes::String),
                        (record, outputs) -> outputs.send(output, record.key(), record.value()))
                .consumerProperty("request.timeout.ms", 2_000)
                .consume("loop")) {
            while (copies) {
                // After STOP, the next call throws.
                var result = loop.transact(Duration.ofMillis(200));
                if (result.isSuccess() && result.orElseThrow().inputs() > 0) {
                    commits.incrementAndGet();
                }
            }
        }
    }

    private static KafkaProducer<String, String> upstream(ApacheKafka kafka) {
        Map<String, Object> config = new HashMap<>(kafka.adminConfig());
        config.put("request.timeout.ms", 2_000);
        // A new leader can reject the first batch and accept the second. It then never accepts the first one.
        config.put("max.in.flight.requests.per.connection", 1);
        return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }
}
