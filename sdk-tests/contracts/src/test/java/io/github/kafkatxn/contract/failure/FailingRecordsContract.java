package io.github.kafkatxn.contract.failure;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.producer.TransactionListener.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A failed transform aborts no transaction and does not delay records with other keys. */
abstract class FailingRecordsContract extends ProcessorFixture {

    @Test
    void failingRecordsDoNotAbortTransactions() {
        Topics topics = topics(1);
        feedUniqueKeys(topics, 0, 200);
        ProcessorEvents events = new ProcessorEvents();

        start(withLongTimeouts(withDefaults(topics)).listener(events).on(topics.input(), (record, outputs) -> {
            outputs.send(topics.output(), record.key(), record.value());
            if (isBad(record.value())) {
                throw new IllegalStateException("always fails");
            }
        }));
        awaitLagZero(topics);

        List<String> bad =
                topics.fed().stream().filter(FailingRecordsContract::isBad).toList();
        List<String> good = topics.fed().stream().filter(value -> !isBad(value)).toList();
        assertThat(bad).hasSize(20);
        assertThat(probe().committedValues(topics.deadLetters())).containsExactlyElementsOf(bad);
        assertThat(probe().committedValues(topics.out())).containsExactlyElementsOf(good);
        assertThat(events.retries()).as("three attempts each").hasSize(2 * bad.size());
        assertThat(events.ends()).containsOnly(Outcome.COMMITTED);
        assertThat(events.repeats()).isEmpty();
    }

    private static boolean isBad(String value) {
        return value.endsWith("7");
    }

    /** The first 20 records fail until a later record is transformed. */
    @Test
    void recordsWithOtherKeysAreTransformedWhileFailedRecordsWait() {
        Topics topics = topics(1);
        feedUniqueKeys(topics, 0, 21);
        Set<Long> waited = ConcurrentHashMap.newKeySet();
        AtomicInteger transformed = new AtomicInteger();

        start(withDefaults(topics).maxAttempts(1_000).on(topics.input(), (record, outputs) -> {
            if (record.offset() < 20 && transformed.get() == 0) {
                waited.add(record.offset());
                throw new IllegalStateException("fails until a later record is transformed");
            }
            transformed.incrementAndGet();
            outputs.send(topics.output(), record.key(), record.value());
        }));

        assertCopied(topics);
        assertThat(waited).hasSize(20);
    }

    @Test
    void aDeadLetterNamesTheRootCause() {
        Topics topics = topics(1);
        feed(topics, 0, 1);

        start(withDefaults(topics).on(topics.input(), (record, outputs) -> {
            throw new IllegalStateException("cannot read the order", new NumberFormatException("12,5"));
        }));
        awaitLagZero(topics);

        assertThat(probe().committedRecords(topics.deadLetters()))
                .extracting(dead -> header(dead, "message"))
                .containsExactly("cannot read the order; root cause: java.lang.NumberFormatException: 12,5");
    }

    /** The outputs of the other partition become visible although the record still fails. */
    @Test
    void otherPartitionsAreCommittedWhileAFailedRecordWaits() {
        Topics topics = topics(2);
        feedAll(topics, 10);
        AtomicInteger failures = new AtomicInteger();
        Set<String> released = ConcurrentHashMap.newKeySet();

        Processor processor = start(withDefaults(topics).maxAttempts(100_000).on(topics.input(), (record, outputs) -> {
            if (record.partition() == 0 && record.offset() == 0 && released.isEmpty()) {
                failures.incrementAndGet();
                throw new IllegalStateException("fails until the other partition is committed");
            }
            outputs.send(topics.output(), record.key(), record.value());
        }));
        probe().awaitCommittedOffset(topics.group(), topics.partition(1), 10);
        assertThat(probe().committedOffset(topics.group(), topics.partition(0)).orElse(0))
                .isZero();
        eventually("a failed attempt").until(() -> failures.get() > 0);
        released.add("");

        assertCopied(topics);

        assertThat(processor.stopReason()).isEmpty();
    }

    /**
     * Only some outputs of the batch have no key, but the broker rejects the whole batch. With an interceptor, the
     * processor leaves all checks to the broker.
     */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyTheInputRecordOfTheInvalidOutputBecomesADeadLetter(boolean intercepted) {
        Topics topics = topics(1);
        probe().configure(ConfigResource.Type.TOPIC, topics.out(), Map.of("cleanup.policy", "compact"));
        feedUniqueKeys(topics, 0, 200);

        var builder = withDefaults(topics);
        if (intercepted) {
            builder.producerProperty("interceptor.classes", Unchanged.class.getName());
        }
        start(builder.on(
                topics.input(),
                (record, outputs) ->
                        outputs.send(topics.output(), isBad(record.value()) ? null : record.key(), record.value())));
        // The search for the invalid outputs takes many transactions, and each waits for the markers of the last one.
        eventually("lag of zero")
                .atMost(Duration.ofSeconds(150))
                .until(() -> probe().lag(topics.group(), topics.in()) == 0);

        assertThat(probe().committedValues(topics.deadLetters()))
                .containsExactlyElementsOf(topics.fed().stream()
                        .filter(FailingRecordsContract::isBad)
                        .toList());
        assertThat(probe().committedValues(topics.out()))
                .containsExactlyElementsOf(
                        topics.fed().stream().filter(value -> !isBad(value)).toList());
    }

    /** Returns each record as it is. */
    public static final class Unchanged implements ProducerInterceptor<byte[], byte[]> {
        @Override
        public ProducerRecord<byte[], byte[]> onSend(ProducerRecord<byte[], byte[]> record) {
            return record;
        }

        @Override
        public void configure(Map<String, ?> configs) {}

        @Override
        public void close() {}
    }

    @Test
    void outputsThatTheTopicForbidsDoNotAbortATransactionEach() {
        Topics topics = topics(1);
        probe().configure(ConfigResource.Type.TOPIC, topics.out(), Map.of("max.message.bytes", "1000"));
        feedUniqueKeys(topics, 0, 200);
        ProcessorEvents events = new ProcessorEvents();

        // With 930 bytes, a record batch has exactly 1,000 bytes.
        start(withLongTimeouts(withDefaults(topics))
                .transactionListener(events)
                .producerProperty("batch.size", 0)
                .on(
                        topics.input(),
                        (record, outputs) ->
                                outputs.send(topics.output(), null, "x".repeat(isBad(record.value()) ? 931 : 930))));
        awaitLagZero(topics);

        assertThat(probe().committedValues(topics.deadLetters())).hasSize(20).allMatch(FailingRecordsContract::isBad);
        assertThat(probe().committedValues(topics.out())).hasSize(180);
        assertThat(events.ends()).filteredOn(end -> end != Outcome.COMMITTED).hasSizeBetween(1, 19);
    }

    @Test
    void aDeadLetterMayBeLargerThanMaxRequestSize() {
        Topics topics = topics(1);
        feedUniqueKeys(topics, 0, 1);

        start(withDefaults(topics).producerProperty("max.request.size", 90).on(topics.input(), (record, outputs) -> {
            throw new IllegalStateException("always fails");
        }));

        assertExactlyOnce(topics);
    }

    /** The records of a failed batch are transformed alone, and later records wait for them. */
    @Test
    void failingBatchesKeepTheirOrderWithParallelTransforms() {
        Topics topics = topics(1);
        feedUniqueKeys(topics, 0, 20_000);
        List<Long> transformed = Collections.synchronizedList(new ArrayList<>());

        start(withDefaults(topics).parallelism(8).onBatch(topics.input(), (records, outputs) -> {
            if (records.size() > 1 && records.get(0).offset() % 3 == 0) {
                throw new IllegalStateException("fails as a batch");
            }
            for (ConsumerRecord<String, String> record : records) {
                transformed.add(record.offset());
                outputs.send(topics.output(), record.key(), record.value());
            }
        }));

        assertCopied(topics);
        assertThat(transformed)
                .isEqualTo(LongStream.range(0, topics.fed().size()).boxed().toList());
    }
}
