package io.github.kafkatxn.contract.processor;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.OutageException;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.ProcessorListener;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.StopReason.Kind;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The log names each failed record once, with its cause. The log or the lag shows a partition that waits. */
abstract class ProcessorLogContract extends ProcessorFixture {
    private static final String EXCEPTION = "java.lang.IllegalStateException: unknown currency";

    @Test
    void aDeadLetterIsLoggedOnceWithTheStackTraceOfTheTransform() {
        Topics topics = topics(1);
        feedUniqueKeys(topics, 0, 10);
        try (CapturedLog log = new CapturedLog()) {
            start(failingAtOffset4(withLongTimeouts(withDefaults(topics)), topics));
            awaitLagZero(topics);

            assertThat(log.lines(topics.in() + "-0 offset 4"))
                    .singleElement()
                    .asString()
                    .contains(" WARN ", topics.deadLetters());
            assertThat(log.lines(EXCEPTION)).hasSize(1);
            assertThat(log.lines("at " + ProcessorLogContract.class.getName())).isNotEmpty();
        }
        assertThat(probe().committedValues(topics.deadLetters())).containsExactly("0:0004");
    }

    @Test
    void anUnrequestedStopIsLoggedOnceAsAnErrorWithTheNextStep() {
        Topics topics = topics(1);
        feedUniqueKeys(topics, 0, 10);
        try (CapturedLog log = new CapturedLog()) {
            StopReason reason = awaitStop(
                    start(failingAtOffset4(withLongTimeouts(withoutDeadLetters(topics, Protocol.CONSUMER)), topics)));

            assertThat(log.lines(" ERROR "))
                    .singleElement()
                    .asString()
                    .contains(topics.in() + "-0 offset 4", "deadLetterTopic");
            assertThat(log.lines(EXCEPTION).stream().filter(line -> line.startsWith(EXCEPTION)))
                    .as("stack traces")
                    .hasSize(1);
            assertThat(log.lines("at " + ProcessorLogContract.class.getName())).isNotEmpty();
            assertThat(reason.kind()).isEqualTo(Kind.POISON_RECORD);
            assertThat(reason.message())
                    .contains(topics.in() + "-0 offset 4", "unknown currency", "deadLetterTopic")
                    .as("advice for an application that uses a producer itself")
                    .doesNotContain("batch", "abort", "Next:");
        }
        assertThat(probe().stableOffset(topics.group(), topics.partition(0))).isEqualTo(4);
    }

    private ProcessorBuilder<ExactlyOnceProcessor> failingAtOffset4(
            ProcessorBuilder<ExactlyOnceProcessor> builder, Topics topics) {
        return builder.on(topics.input(), (record, outputs) -> {
            if (record.offset() == 4) {
                throw new IllegalStateException("unknown currency");
            }
            outputs.send(topics.output(), record.key(), record.value());
        });
    }

    @Test
    void aFailedBatchIsLoggedEvenIfEachOfItsRecordsSucceeds() {
        Topics topics = topics(1);
        feedUniqueKeys(topics, 0, 10);

        try (CapturedLog log = new CapturedLog()) {
            start(withLongTimeouts(withDefaults(topics)).onBatch(topics.input(), (records, outputs) -> {
                if (records.size() > 1) {
                    throw new IllegalStateException("too many parameters");
                }
                records.forEach(record -> outputs.send(topics.output(), record.key(), record.value()));
            }));
            assertCopied(topics);

            assertThat(log.lines("too many parameters")).first().asString().contains(" WARN ", topics.in() + "-0");
        }
    }

    @Test
    void aDeletedInputTopicIsLogged() {
        Topics topics = topics(1);
        feedUniqueKeys(topics, 0, 10);
        try (CapturedLog log = new CapturedLog()) {
            start(settings(topics, Protocol.CONSUMER).on(topics.input(), topics.copy()));
            assertCopied(topics);

            probe().deleteTopic(topics.in());

            eventually("the warning")
                    .until(() -> !log.lines("the input topic " + topics.in() + " no longer exists")
                            .isEmpty());
        }
    }

    @Test
    void anOutageIsLoggedOnce() {
        Topics topics = topics(1);
        feedUniqueKeys(topics, 0, 10);
        AtomicInteger attempts = new AtomicInteger();
        try (CapturedLog log = new CapturedLog()) {
            // A predicate of the application does not replace the usual outages.
            start(withLongTimeouts(withDefaults(topics)).outage(none -> false).on(topics.input(), (record, outputs) -> {
                if (attempts.incrementAndGet() < 6) {
                    throw new ConnectException("Connection refused");
                }
                outputs.send(topics.output(), record.key(), record.value());
            }));
            assertCopied(topics);

            assertThat(log.lines("outage, "))
                    .singleElement()
                    .asString()
                    .contains(" WARN ", topics.in() + "-0 offset 0");
            assertThat(log.lines("Connection refused")).as("stack traces").hasSize(1);
        }
    }

    @Test
    void shortOutagesInARowDoNotFloodTheLog() {
        Topics topics = topics(1);
        feedUniqueKeys(topics, 0, 10);
        AtomicInteger attempts = new AtomicInteger();
        try (CapturedLog log = new CapturedLog()) {
            start(withLongTimeouts(withDefaults(topics)).on(topics.input(), (record, outputs) -> {
                if (attempts.incrementAndGet() % 2 == 1) {
                    throw new OutageException("HTTP 429");
                }
                outputs.send(topics.output(), record.key(), record.value());
            }));
            assertCopied(topics);

            assertThat(log.lines("outage, ")).hasSizeBetween(1, 9);
        }
    }

    @Test
    @Tag("exhaustive")
    void aLongerOutageIsLoggedDirectlyAfterAShortOneWhileAnotherPartitionWaits() {
        Topics topics = topics(2);
        feedUniqueKeys(topics, 0, 2);
        feedUniqueKeys(topics, 1, 1);
        AtomicInteger attempts = new AtomicInteger();
        try (CapturedLog log = new CapturedLog()) {
            start(withLongTimeouts(withDefaults(topics)).on(topics.input(), (record, outputs) -> {
                if (record.partition() == 1 && attempts.get() < 12) {
                    throw new SocketTimeoutException("the shop");
                }
                int attempt = attempts.incrementAndGet();
                // The waits between these nine attempts add up to more than 3 s.
                if (attempt != 2 && attempt < 12) {
                    throw new ConnectException(attempt == 1 ? "the cache" : "the bank");
                }
                outputs.send(topics.output(), record.key(), record.value());
            }));
            assertCopied(topics);

            assertThat(log.lines("ConnectException: the bank")).hasSize(1);
        }
    }

    @Test
    @Tag("exhaustive")
    void anotherMessageOfAWaitingRecordIsLogged() {
        Topics topics = topics(1);
        feedUniqueKeys(topics, 0, 1);
        AtomicInteger attempts = new AtomicInteger();
        try (CapturedLog log = new CapturedLog()) {
            start(withLongTimeouts(withDefaults(topics)).on(topics.input(), (record, outputs) -> {
                String system = attempts.incrementAndGet() == 1 ? "the cache" : "the bank";
                throw new IOException(system, new ConnectException("Connection refused"));
            }));

            eventually("the second warning")
                    .until(() -> !log.lines("IOException: the bank").isEmpty());
        }
    }

    @Test
    void batchesThatFailInARowDoNotFloodTheLog() {
        Topics topics = topics(1);
        feedUniqueKeys(topics, 0, 1_000);
        try (CapturedLog log = new CapturedLog()) {
            start(withLongTimeouts(withDefaults(topics)).onBatch(topics.input(), (records, outputs) -> {
                if (records.size() > 1) {
                    throw new OutageException("HTTP 429");
                }
                outputs.send(
                        topics.output(), records.get(0).key(), records.get(0).value());
            }));
            assertCopied(topics);

            assertThat(log.lines("could not process a batch")).hasSize(1);
        }
    }

    @Test
    void aSecondOutageIsLoggedWhileTheFirstOneLasts() {
        Topics topics = topics(2);
        feedUniqueKeys(topics, 0, 1);
        feedUniqueKeys(topics, 1, 1);
        try (CapturedLog log = new CapturedLog()) {
            start(withLongTimeouts(withDefaults(topics)).on(topics.input(), (record, outputs) -> {
                throw record.partition() == 0 ? new ConnectException("bank") : new SocketTimeoutException("shop");
            }));

            eventually("both warnings")
                    .untilAsserted(() -> assertThat(log.lines("outage, ")).hasSize(2));
        }
    }

    @Test
    void aNewCauseOfADatabaseOutageIsLogged() {
        Topics topics = topics(1);
        feedAll(topics, 1);
        AtomicInteger attempts = new AtomicInteger();
        try (CapturedLog log = new CapturedLog()) {
            start(withLongTimeouts(withDefaults(topics)).on(topics.input(), (record, outputs) -> {
                throw attempts.incrementAndGet() == 1
                        ? new SQLException("relation audit does not exist", "42P01")
                        : new SQLException("permission denied for table audit", "42501");
            }));
            eventually("several attempts").until(() -> attempts.get() > 3);

            assertThat(log.lines("permission denied")).hasSize(1);
        }
    }

    @Test
    void theOutagesOfTwoSystemsWithTheSameExceptionClassAreLogged() {
        Topics topics = topics(2);
        feedAll(topics, 1);
        try (CapturedLog log = new CapturedLog()) {
            start(withLongTimeouts(withDefaults(topics)).on(topics.input(), (record, outputs) -> {
                if (record.partition() == 0) {
                    throw new OutageException("bank");
                }
                throw new OutageException("shop");
            }));

            eventually("both warnings").until(() -> log.lines("outage, ").size() == 2);
        }
    }

    @Test
    void aTransformTimeoutIsLoggedEvenIfTheNextAttemptSucceeds() {
        Topics topics = topics(1);
        feedUniqueKeys(topics, 0, 1);
        AtomicInteger attempts = new AtomicInteger();
        try (CapturedLog log = new CapturedLog()) {
            start(withLongTimeouts(withDefaults(topics))
                    .transformTimeout(Duration.ofSeconds(2))
                    .on(topics.input(), (record, outputs) -> {
                        if (attempts.incrementAndGet() == 1) {
                            new CountDownLatch(1).await();
                        }
                    }));
            awaitLagZero(topics);

            assertThat(log.lines(topics.in() + "-0 offset 0"))
                    .singleElement()
                    .asString()
                    .contains("attempt 1 of 3");
        }
    }

    @Test
    void manyFailedAttemptsAreLoggedOnce() {
        Topics topics = topics(1);
        feedUniqueKeys(topics, 0, 1);
        AtomicInteger attempts = new AtomicInteger();
        try (CapturedLog log = new CapturedLog()) {
            start(withLongTimeouts(withDefaults(topics)).maxAttempts(100).on(topics.input(), (record, outputs) -> {
                if (attempts.incrementAndGet() < 7) {
                    throw new IllegalStateException("unknown currency");
                }
            }));
            awaitLagZero(topics);

            assertThat(log.lines(topics.in() + "-0 offset 0"))
                    .singleElement()
                    .asString()
                    .contains("attempt 5 of 100");
            assertThat(log.lines(EXCEPTION)).hasSize(1);
        }
    }

    @ParameterizedTest
    @EnumSource(Protocol.class)
    @Tag("exhaustive")
    void aPartitionThatWaitsForAnOpenTransactionIsLogged(Protocol protocol) {
        Topics topics = topics(1);
        feedUniqueKeys(topics, 0, 2);
        Map<String, Object> properties = Map.of(
                "bootstrap.servers",
                bootstrapServers(),
                "group.id",
                topics.group(),
                "transactional.id",
                topics.group() + "-old",
                "transaction.timeout.ms",
                300_000);
        try (CapturedLog log = new CapturedLog();
                var consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer());
                var old = new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer())) {
            old.initTransactions();
            old.beginTransaction();
            old.sendOffsetsToTransaction(
                    Map.of(topics.partition(0), new OffsetAndMetadata(1)), consumer.groupMetadata());

            start(withLongTimeouts(settings(topics, protocol))
                    .on(
                            topics.input(),
                            (record, outputs) -> outputs.send(topics.output(), record.key(), record.value())));

            eventually("the warning")
                    .until(() -> !log.lines("cannot read [" + topics.partition(0) + "] yet, because of")
                            .isEmpty());
            old.commitTransaction();
            awaitLagZero(topics);
        }
        assertThat(probe().committedValues(topics.out())).containsExactly("0:0001");
    }

    @Test
    @Tag("exhaustive")
    void theLagIncludesRecordsBehindAnOpenTransactionAlsoAfterARestart() throws Exception {
        Topics topics = topics(1);
        feed(topics, 0, 1);
        Processor first = start(withDefaults(topics).on(topics.input(), topics.copy()));
        awaitLagZero(topics);
        first.close();
        AtomicLong lag = new AtomicLong();
        ProcessorListener listener = new ProcessorListener() {
            @Override
            public void onLag(int lane, long offsets) {
                lag.set(offsets);
            }
        };
        Map<String, Object> properties = Map.of(
                "bootstrap.servers",
                bootstrapServers(),
                "transactional.id",
                topics.group() + "-upstream",
                "transaction.timeout.ms",
                300_000);
        try (var upstream = new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer())) {
            upstream.initTransactions();
            upstream.beginTransaction();
            upstream.send(new ProducerRecord<>(topics.in(), "key", "open")).get();
            feed(topics, 0, 100);

            start(withDefaults(topics).listener(listener).on(topics.input(), topics.copy()));

            eventually("the lag").until(lag::get, offsets -> offsets >= 100);
            upstream.commitTransaction();
            eventually("the lag").until(lag::get, offsets -> offsets == 0);
        }
    }
}
