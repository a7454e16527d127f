package io.github.kafkatxn.contract.failure;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.TransformOrder;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * If a transform fails, the processor calls it again for this record only. If a transaction is not committed, the
 * processor sends its outputs again from memory and does not call the transform again.
 */
public abstract class ProcessorRepeatContract extends ProcessorFixture {

    @ParameterizedTest
    @EnumSource
    void onlyTheRecordThatFailedIsTransformedAgain(Protocol protocol) {
        Topics topics = topics(3);
        ProcessorEvents events = new ProcessorEvents();
        Map<String, Integer> calls = new ConcurrentHashMap<>();
        feedAll(topics, 20);

        start(withLongTimeouts(settings(topics, protocol, events)).on(topics.input(), (record, outputs) -> {
            outputs.send(topics.output(), record.key(), record.value());
            if (calls.merge(record.value(), 1, Integer::sum) == 1
                    && record.value().equals("1:0002")) {
                throw new IllegalStateException("once");
            }
        }));
        assertExactlyOnce(topics);

        assertThat(calls).hasSize(60).containsEntry("1:0002", 2);
        assertThat(calls.values()).filteredOn(count -> count > 1).hasSize(1);
        assertThat(events.retries()).hasSize(1);
        assertThat(events.repeats()).isEmpty();
        assertThat(probe().committedValues(topics.deadLetters())).isEmpty();
    }

    /** Transforms of random records fail once or twice. Later records with the same key wait for them. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void randomFailuresKeepTheOrder(long seed) {
        Topics topics = topics(4);
        Map<String, Integer> failures = randomFailures(topics, seed);
        Map<String, Long> last = new ConcurrentHashMap<>();
        List<String> skipped = new CopyOnWriteArrayList<>();

        start(settings(topics, newestProtocol()).lanes(2).on(topics.input(), (record, outputs) -> {
            outputs.send(topics.output(), record.key(), record.value());
            if (failures.merge(record.value(), -1, Integer::sum) >= 0) {
                throw new IllegalStateException("not yet");
            }
            // Each key occurs at every tenth offset. After a rebalance, the other lane repeats uncommitted records.
            Long before = last.put(record.partition() + record.key(), record.offset());
            if (record.offset() > (before == null ? record.offset() % 10 : before + 10)) {
                skipped.add(record.value());
            }
        }));

        assertExactlyOnce(topics);
        assertThat(skipped)
                .as("transformed before an earlier record with the same key, seed %d", seed)
                .isEmpty();
        assertThat(probe().committedValues(topics.deadLetters())).isEmpty();
    }

    /** The transforms end in any order, but the processor sends their outputs in the order of the input. */
    @ParameterizedTest
    @EnumSource
    void parallelTransformsKeepTheOrderOfTheOutputs(TransformOrder order) {
        Topics topics = topics(4);
        Map<String, Integer> failures = randomFailures(topics, 3);
        Set<String> running = ConcurrentHashMap.newKeySet();
        List<String> together = new CopyOnWriteArrayList<>();

        start(settings(topics, newestProtocol()).parallelism(8, order).on(topics.input(), (record, outputs) -> {
            String key = record.partition() + (order == TransformOrder.PARTITION ? "" : record.key());
            if (order != TransformOrder.NONE && !running.add(key)) {
                together.add(record.value());
            }
            LockSupport.parkNanos(ThreadLocalRandom.current().nextInt(1_000_000));
            running.remove(key);
            outputs.send(topics.output(), record.key(), record.value());
            if (failures.merge(record.value(), -1, Integer::sum) >= 0) {
                throw new IllegalStateException("not yet");
            }
        }));

        assertExactlyOnce(topics);
        assertThat(together)
                .as("transformed at the same time as an earlier record with the same key")
                .isEmpty();
        assertThat(probe().committedValues(topics.deadLetters())).isEmpty();
    }

    /** A record fails while another instance joins the group and takes over some of the partitions. */
    @ParameterizedTest
    @EnumSource
    void aRecordThatFailsDuringARebalanceIsProcessedOnce(Protocol protocol) {
        Topics topics = topics(3);
        feedAll(topics, 10);
        CountDownLatch transforming = new CountDownLatch(1);
        CountDownLatch joined = new CountDownLatch(1);
        AtomicBoolean once = new AtomicBoolean();

        start(settings(topics, protocol).on(topics.input(), (record, outputs) -> {
            outputs.send(topics.output(), record.key(), record.value());
            if (record.offset() == 5 && once.compareAndSet(false, true)) {
                transforming.countDown();
                hold(joined);
                throw new IllegalStateException("once");
            }
        }));
        await(transforming);
        ExactlyOnceProcessor second = start(settings(topics, protocol).on(topics.input(), topics.copy()));
        eventually("two members").until(() -> probe().members(topics.group()) == 2);
        joined.countDown();

        assertExactlyOnce(topics);
        assertThat(second.stopReason()).isEmpty();
    }

    @Test
    @Tag("exhaustive")
    void anOutageOfTheBrokersRepeatsNoTransform() {
        Topics topics = topics();
        ProcessorEvents events = new ProcessorEvents();
        Map<String, Integer> calls = new ConcurrentHashMap<>();
        CountDownLatch transforming = new CountDownLatch(1);
        CountDownLatch paused = new CountDownLatch(1);
        feedAll(topics, 30);

        start(withShortDeliveryTimeout(settings(topics, newestProtocol(), events))
                .on(topics.input(), (record, outputs) -> {
                    calls.merge(record.value(), 1, Integer::sum);
                    outputs.send(topics.output(), record.key(), record.value());
                    if (record.value().equals("0:0015")) {
                        transforming.countDown();
                        hold(paused);
                    }
                }));
        await(transforming);
        awaitFirstCommit(events);
        whileBrokersArePaused(() -> {
            paused.countDown();
            awaitUnansweredCall(events);
        });

        assertExactlyOnce(topics);
        assertThat(calls).hasSize(60);
        assertThat(calls.values()).containsOnly(1);
        assertThat(probe().committedValues(topics.deadLetters())).isEmpty();
    }

    /** The brokers abort the open transaction before the producer can reach them again. */
    @Test
    void anOutageLongerThanTheTransactionTimeoutLosesNoRecord() {
        Topics topics = topics(1);
        ProcessorEvents events = new ProcessorEvents();
        CountDownLatch transforming = new CountDownLatch(1);
        CountDownLatch paused = new CountDownLatch(1);
        feed(topics, 0, 5);

        start(settings(topics, newestProtocol(), events)
                .maxAttempts(1)
                .producerProperty("transaction.timeout.ms", 1_000)
                .producerProperty("max.block.ms", 500)
                .on(topics.input(), topics.copyHeldAt("0:0002", transforming, paused)));
        await(transforming);
        awaitFirstCommit(events);
        whileBrokersArePaused(() -> {
            paused.countDown();
            awaitUnansweredCall(events);
        });

        assertCopied(topics);
    }

    /** No producer knows the output topic yet, and no broker can describe it. */
    @Test
    @Tag("exhaustive")
    void theFirstOutputWaitsUntilTheBrokersAreAvailable() {
        Topics topics = topics(1);
        ProcessorEvents events = new ProcessorEvents();
        CountDownLatch transforming = new CountDownLatch(1);
        CountDownLatch paused = new CountDownLatch(1);
        feed(topics, 0, 5);

        ExactlyOnceProcessor processor = start(settings(topics, Protocol.CLASSIC, events)
                .maxAttempts(1)
                .producerProperty("max.block.ms", 500)
                .on(topics.input(), topics.copyHeldAt("0:0000", transforming, paused)));
        await(transforming);
        whileBrokersArePaused(() -> {
            paused.countDown();
            eventually("the outage").until(() -> !events.outages().isEmpty());
        });

        assertCopied(topics);
        assertThat(processor.stopReason()).isEmpty();
    }

    /** Only {@code transformTimeout} limits a transform: neither the poll interval nor the transaction timeout does. */
    @ParameterizedTest
    @EnumSource
    @Tag("exhaustive")
    void aSlowTransformKeepsItsPartitions(Protocol protocol) {
        Topics topics = topics(1);
        ProcessorEvents events = new ProcessorEvents();
        Map<String, Integer> calls = new ConcurrentHashMap<>();
        CountDownLatch never = new CountDownLatch(1);
        feed(topics, 0, 10);

        start(withTransactionTimeout(4_000, settings(topics, protocol, events))
                .maxAttempts(1)
                .consumerProperty("max.poll.interval.ms", 4_000)
                .on(topics.input(), (record, outputs) -> {
                    calls.merge(record.value(), 1, Integer::sum);
                    outputs.send(topics.output(), record.key(), record.value());
                    if (record.offset() == 4) {
                        never.await(5, TimeUnit.SECONDS);
                    }
                }));

        assertExactlyOnce(topics);
        assertThat(calls.values()).containsOnly(1);
        assertThat(events.repeats()).isEmpty();
        assertThat(probe().committedValues(topics.deadLetters())).isEmpty();
    }

    @Test
    void aTransformSlowerThanItsTimeoutFails() {
        Topics topics = topics(1);
        feed(topics, 0, 10);
        CountDownLatch never = new CountDownLatch(1);

        start(settings(topics, newestProtocol())
                .maxAttempts(2)
                .transformTimeout(Duration.ofSeconds(1))
                .on(topics.input(), (record, outputs) -> {
                    outputs.send(topics.output(), record.key(), record.value());
                    if (record.offset() == 4) {
                        never.await();
                    }
                }));

        assertExactlyOnce(topics);
        assertThat(probe().committedRecords(topics.deadLetters()))
                .singleElement()
                .satisfies(dead -> assertThat(header(dead, "message")).contains("transformTimeout=PT1S"));
    }

    /** {@return how often the transform of each record still has to fail} */
    private Map<String, Integer> randomFailures(Topics topics, long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        feedAll(topics, 150);
        Map<String, Integer> failures = new ConcurrentHashMap<>();
        topics.fed().forEach(value -> failures.put(value, random.nextInt(100) < 4 ? 1 + random.nextInt(2) : 0));
        return failures;
    }
}
