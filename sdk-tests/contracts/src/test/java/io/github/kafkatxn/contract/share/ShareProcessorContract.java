package io.github.kafkatxn.contract.share;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.Sender;
import io.github.kafkatxn.contract.support.ShareFixture;
import io.github.kafkatxn.processor.Guarantee;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.ProcessorListener;
import io.github.kafkatxn.processor.RecordTransform;
import io.github.kafkatxn.processor.ShareProcessor;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.StopReason.Kind;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.errors.AuthenticationException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A processor of a share group processes each record once (KIP-932), whether the target can include acknowledgements in
 * a transaction (KIP-1289) or not: nothing in these tests makes an acknowledgement fail.
 */
public abstract class ShareProcessorContract extends ShareFixture {

    /** {@return what a processor guarantees on this target} */
    protected abstract Guarantee guarantee();

    @Test
    void everyRecordIsProcessedOnce() {
        Topics topics = shareTopics(2);
        feed(topics, 0, 700);
        feed(topics, 1, 600);
        ProcessorEvents events = new ProcessorEvents();

        ShareProcessor processor =
                startShare(topics, withLongTimeouts(settings(topics)).listener(events), topics.copy());
        awaitOutputs(topics);
        feed(topics, 0, 10);

        assertAllDone(topics);
        assertThat(events.processed()).isEqualTo(1310);
        assertThat(events.repeats()).isEmpty();
        assertThat(events.possibleDuplicates()).isEmpty();
        assertThat(events.started()).containsExactly(guarantee());
        assertThat(processor.guarantee()).contains(guarantee());
        assertThat(awaitStop(processor).kind()).isEqualTo(Kind.REQUESTED);
    }

    /** The broker counts markers and aborted records against the size of an acquisition. */
    @Test
    void jobsThatWereSentOneByOneShareTheirCommits() {
        Topics topics = shareTopics(1);
        try (var sender = new Sender(target(), topics)) {
            for (int job = 0; job < 100; job++) {
                (job % 10 == 9 ? sender.abort(3) : sender).commit(1);
            }
        }
        ProcessorEvents events = new ProcessorEvents();

        startShare(topics, withLongTimeouts(settings(topics)).transactionListener(events), topics.copy());

        assertAllDone(topics);
        assertThat(events.ends()).isNotEmpty().hasSizeLessThan(50);
    }

    /** The second check finds a finished queue, whose stored start offset is before the start of the log. */
    @Test
    void onlyTheDeletionOfUnfinishedJobsIsAWarning() {
        Topics topics = shareTopics(1);
        new Sender(target(), topics).commit(10).close();
        awaitAcknowledged(startShare(topics, withLongTimeouts(settings(topics)), topics.copy()), topics);
        closeProcessors();
        new Sender(target(), topics).commit(100).close();
        deleteInputBefore(topics, 101);
        topics.fed().subList(10, 100).clear();

        try (var log = new CapturedLog()) {
            startShare(topics, withLongTimeouts(settings(topics)).lanes(2), topics.copy());
            awaitOutputs(topics);
            eventually("the warning")
                    .until(() -> !log.lines("has deleted records").isEmpty());
            closeProcessors();

            assertThat(log.lines("has deleted records"))
                    .singleElement()
                    .asString()
                    .containsPattern(topics.group() + ".* 9[01] offsets of " + topics.partition(0));
        }
        deleteInputBefore(topics, probe().logEnd(topics.in()));
        assertThat(create(settings(topics).on(topics.input(), topics.copy()))
                        .preflight(Duration.ofMinutes(1), List.of()))
                .noneMatch(problem -> problem.message().contains("deleted"));
    }

    private void deleteInputBefore(Topics topics, long offset) {
        probe().awaitNoOpenTransaction(topics.in());
        get(probe().admin()
                .deleteRecords(Map.of(topics.partition(0), RecordsToDelete.beforeOffset(offset)))
                .all());
    }

    @Test
    void theIdOfAnEmptyConsumerGroupStopsTheProcessor() {
        Topics topics = shareTopics(1);
        feed(topics, 0, 1);
        try (var consumer = settings(topics, Protocol.CLASSIC)
                .on(topics.input(), topics.copy())
                .build()) {
            consumer.start();
            awaitLagZero(topics);
        }

        ShareProcessor processor = startShare(topics, settings(topics), topics.copy());

        eventually("the stop").until(() -> processor.stopReason().isPresent());
        assertThat(processor.stopReason().orElseThrow()).asString().contains("CONFIGURATION", "Use another group id");
    }

    @Test
    void theIdOfAShareGroupStopsAProcessorOfAConsumerGroup() {
        Topics topics = shareTopics(1);
        feed(topics, 0, 1);
        startShare(topics, settings(topics), topics.copy());
        awaitOutputs(topics);

        var processor = start(settings(topics, Protocol.CONSUMER).on(topics.input(), topics.copy()));

        eventually("the stop").until(() -> processor.stopReason().isPresent());
        assertThat(processor.stopReason().orElseThrow()).asString().contains("CONFIGURATION", "Use another group id");
    }

    @Test
    void lanesShareOnePartition() {
        Topics topics = shareTopics(1);
        Set<Thread> threads = ConcurrentHashMap.newKeySet();
        CountDownLatch three = new CountDownLatch(3);
        RecordTransform<String, String> transform = (record, outputs) -> {
            if (threads.add(Thread.currentThread())) {
                three.countDown();
            }
            hold(three);
            topics.copy().transform(record, outputs);
        };
        ShareProcessor processor =
                startShare(topics, settings(topics).lanes(3).consumerProperty("max.poll.records", 5), transform);
        eventually("the guarantee").until(() -> processor.guarantee().isPresent());
        // If all records were there at once, one member would acquire them.
        while (three.getCount() > 0) {
            feed(topics, 0, 5);
        }
        assertAllDone(topics);
    }

    @Test
    void aRecordThatCannotBeProcessedIsRejectedAndDeadLettered() {
        Topics topics = shareTopics(1);
        feed(topics, 0, 40);
        ProcessorEvents events = new ProcessorEvents();
        AtomicInteger tries = new AtomicInteger();
        RecordTransform<String, String> transform = (record, outputs) -> {
            if (record.offset() == 17) {
                tries.incrementAndGet();
                throw new IllegalArgumentException("poison");
            }
            topics.copy().transform(record, outputs);
        };
        startShare(topics, withLongTimeouts(settings(topics)).listener(events).maxAttempts(2), transform);
        assertAllDone(topics);
        assertThat(events.deadLetters()).singleElement().satisfies(dead -> {
            assertThat(dead.offset()).isEqualTo(17);
            assertThat(dead.cause()).hasMessage("poison");
        });
        assertThat(tries).as("tries of the record").hasValue(2);
        assertThat(probe().committedRecords(topics.deadLetters()))
                .singleElement()
                .satisfies(record -> {
                    assertThat(header(record, "exception")).isEqualTo(IllegalArgumentException.class.getName());
                    assertThat(header(record, "offset")).isEqualTo("17");
                    assertThat(header(record, "attempts")).isEqualTo("2");
                });
    }

    @Test
    void wrongCredentialsStopTheProcessorAndReleaseTheOtherRecords() {
        Topics topics = shareTopics(1);
        feed(topics, 0, 10);
        RecordTransform<String, String> transform = (record, outputs) -> {
            if (record.offset() == 3) {
                throw new AuthenticationException("the password has expired");
            }
            topics.copy().transform(record, outputs);
        };
        StopReason reason = awaitStop(startShare(topics, withLongTimeouts(settings(topics)), transform));
        assertThat(reason.kind()).isEqualTo(Kind.CONFIGURATION);

        assertReleased(topics);
    }

    @Test
    void aRetryDoesNotCountAsADelivery() {
        Topics topics = shareTopics(1);
        feed(topics, 0, 30);
        ProcessorEvents events = new ProcessorEvents();
        Map<Long, Integer> tried = new ConcurrentHashMap<>();
        Set<Short> deliveries = ConcurrentHashMap.newKeySet();
        RecordTransform<String, String> transform = (record, outputs) -> {
            topics.copy().transform(record, outputs);
            record.deliveryCount().ifPresent(deliveries::add);
            if (tried.merge(record.offset(), 1, Integer::sum) == 1 && record.offset() % 10 == 9) {
                throw new IllegalStateException("once");
            }
        };
        startShare(topics, withLongTimeouts(settings(topics)).listener(events), transform);
        assertAllDone(topics);
        assertThat(events.deadLetters()).isEmpty();
        assertThat(events.retries()).hasSize(3);
        assertThat(events.repeats()).isEmpty();
        assertThat(deliveries).containsExactly((short) 1);
    }

    @Test
    void aStopReleasesUnfinishedRecords() {
        Topics topics = shareTopics(1);
        feed(topics, 0, 10);
        CountDownLatch third = new CountDownLatch(1);
        RecordTransform<String, String> stuck = (record, outputs) -> {
            topics.copy().transform(record, outputs);
            if (record.offset() == 3) {
                third.countDown();
                new CountDownLatch(1).await();
            }
        };
        ShareProcessor first = startShare(topics, settings(topics).shutdownTimeout(Duration.ofSeconds(4)), stuck);
        await(third);
        first.close();
        assertThat(awaitStop(first).kind()).isEqualTo(Kind.REQUESTED);

        assertReleased(topics);
    }

    /** Checks that another processor receives the remaining records before their locks of one minute end. */
    private void assertReleased(Topics topics) {
        startShare(topics, settings(topics), topics.copy());
        eventually("the released records")
                .atMost(Duration.ofSeconds(45))
                .until(() -> probe().committedValues(topics.out()).containsAll(topics.fed()));
        assertAllDone(topics);
    }

    /** The transform is fast, so each crash comes before the commit of the earlier records. */
    @ParameterizedTest
    @ValueSource(ints = {1, 9})
    void aRecordThatCrashesEachInstanceIsTheOnlyDeadLetter(int parallelism) {
        Topics topics = shareTopics(1);
        feed(topics, 0, 9);
        configure(topics, Map.of("share.delivery.count.limit", "10"));
        ProcessorEvents events = new ProcessorEvents();

        while (events.deadLetters().isEmpty()) {
            var settings = withLongTimeouts(settings(topics)).parallelism(parallelism);
            ShareProcessor processor = startShare(topics, settings.listener(events), (record, outputs) -> {
                if (record.offset() == 4) {
                    throw new StackOverflowError();
                }
                topics.copy().transform(record, outputs);
            });
            eventually("a crash or a dead letter")
                    .until(() -> processor.stopReason().isPresent()
                            || !events.deadLetters().isEmpty());
        }

        awaitOutputs(topics);
        assertThat(probe().committedValues(topics.deadLetters())).containsExactly("0:0004");
    }

    /** The lane has acquired the records while the transforms were quick. */
    @Test
    @Tag("exhaustive")
    void deploymentsDuringABacklogMakeNoDeadLetters() {
        Topics topics = shareTopics(1);
        feed(topics, 0, 250);
        ProcessorEvents events = new ProcessorEvents();

        for (int deployment = 0; deployment < 4; deployment++) {
            AtomicInteger calls = new AtomicInteger();
            ShareProcessor processor =
                    startShare(topics, withLongTimeouts(settings(topics)).listener(events), (record, outputs) -> {
                        if (calls.incrementAndGet() >= 30) {
                            takeTime(Duration.ofMillis(300));
                        }
                        topics.copy().transform(record, outputs);
                    });
            eventually("30 transforms").until(() -> calls.get() >= 30);
            processor.close();
        }
        startShare(topics, withLongTimeouts(settings(topics)).listener(events), topics.copy());

        eventually("all records")
                .until(() -> events.processed() + events.deadLetters().size() >= 250);
        assertThat(events.deadLetters()).isEmpty();
    }

    /** In each instance, the first transform runs until the stop interrupts it. */
    @Test
    @Tag("exhaustive")
    void restartsDuringASlowTransformBlameOnlyItsRecord() {
        Topics topics = shareTopics(1);
        configure(topics, Map.of("share.delivery.count.limit", "10"));
        feed(topics, 0, 20);

        for (int restart = 0; restart < 5; restart++) {
            CountDownLatch slow = new CountDownLatch(1);
            ShareProcessor processor = startShare(
                    topics,
                    withLongTimeouts(settings(topics)).shutdownTimeout(Duration.ofSeconds(3)),
                    (record, out) -> {
                        slow.countDown();
                        new CountDownLatch(1).await();
                    });
            await(slow);
            processor.close();
        }
        startShare(topics, withLongTimeouts(settings(topics)), topics.copy());

        assertAllDone(topics);
        assertThat(probe().committedValues(topics.deadLetters())).containsExactly("0:0000");
    }

    @Test
    void aStopFinishesTheAcquiredRecords() {
        Topics topics = shareTopics(1);
        feed(topics, 0, 100);
        CompletableFuture<Processor> first = new CompletableFuture<>();
        Set<Short> deliveries = ConcurrentHashMap.newKeySet();
        RecordTransform<String, String> transform = (record, outputs) -> {
            if (record.offset() == 33) {
                first.join().stop();
            }
            record.deliveryCount().ifPresent(deliveries::add);
            topics.copy().transform(record, outputs);
        };
        Supplier<ProcessorBuilder<ShareProcessor>> settings =
                () -> withLongTimeouts(settings(topics)).shutdownTimeout(Duration.ofMinutes(1));

        first.complete(startShare(topics, settings.get(), transform));
        awaitStop(first.join());
        startShare(topics, settings.get(), transform);

        assertAllDone(topics);
        assertThat(deliveries).containsExactly((short) 1);
    }

    @Test
    void theLagIsThatOfTheGroup() {
        Topics topics = shareTopics(1);
        feed(topics, 0, 30);
        AtomicLong lag = new AtomicLong(-1);
        CountDownLatch seen = new CountDownLatch(1);
        ProcessorListener listener = new ProcessorListener() {
            @Override
            public void onLag(int lane, long offsets) {
                lag.set(offsets);
            }
        };

        startShare(topics, withLongTimeouts(settings(topics)).listener(listener), (record, outputs) -> {
            if (record.offset() >= 10) {
                hold(seen);
            }
            topics.copy().transform(record, outputs);
        });

        eventually("the lag of the waiting records").until(() -> lag.get() == 20);
        seen.countDown();
        assertAllDone(topics);
    }

    @Test
    void configureGroupCorrectsEachSettingThatThePreflightCheckReports() {
        Topics topics = withLedgerIfUsed(topics(1));
        configure(topics, Map.of("share.renew.acknowledge.enable", "false"));
        feed(topics, 0, 3);
        Duration timeout = Duration.ofMinutes(1);
        try (ShareProcessor processor = withLongTimeouts(settings(topics))
                .on(topics.input(), topics.copy())
                .build()) {
            Supplier<Stream<String>> problems = () -> processor.preflight(timeout, List.of()).stream()
                    .map(Object::toString)
                    .filter(problem -> problem.contains("share group"));
            assertThat(problems.get())
                    .satisfiesExactly(
                            problem -> assertThat(problem)
                                    .contains("ERROR", "share.auto.offset.reset=latest", "level=read_uncommitted"),
                            problem -> assertThat(problem).contains("ERROR", "share.renew.acknowledge.enable=false"),
                            problem -> assertThat(problem).contains("WARNING", "share.delivery.count.limit=5"));

            processor.configureGroup(timeout);

            eventually("safe settings on each broker")
                    .untilAsserted(() -> assertThat(problems.get()).isEmpty());
            processor.start();
            awaitOutputs(topics);
        }
    }

    /** The broker reports the same values for both groups, and tells them apart only by their source. */
    @Test
    void unsafeValuesStopTheStartOnlyAsDefaults() {
        Topics topics = withLedgerIfUsed(topics(1));
        var builder = withLongTimeouts(settings(topics)).on(topics.input(), topics.copy());

        StopReason reason = awaitStop(start(builder));

        assertThat(reason.kind()).isEqualTo(StopReason.Kind.CONFIGURATION);
        assertThat(reason.message()).contains("Kafka's default", "configureGroup(timeout)");

        configure(topics, Map.of("share.auto.offset.reset", "latest", "share.isolation.level", "read_uncommitted"));
        ShareProcessor onPurpose = start(builder);

        eventually("the start").until(() -> onPurpose.guarantee().isPresent());
    }

    /** Such a record may crash each instance that receives it. */
    @Test
    void aRecordWithTooManyDeliveriesBecomesADeadLetterWithoutAnotherAttempt() {
        Topics topics = shareTopics(1);
        feed(topics, 0, 1);
        configure(topics, Map.of("share.delivery.count.limit", "10"));
        // A fetch that is still in progress when a consumer closes can count as a delivery, too.
        AtomicInteger deliveries = new AtomicInteger();
        while (deliveries.get() < 3) {
            consume(topics, record -> deliveries.set(record.deliveryCount().orElseThrow()), 1);
        }
        Set<Long> tried = ConcurrentHashMap.newKeySet();
        ProcessorEvents events = new ProcessorEvents();
        startShare(topics, withLongTimeouts(settings(topics)).maxDeliveries(4).listener(events), (record, outputs) -> {
            tried.add(record.offset());
            topics.copy().transform(record, outputs);
        });
        assertAllDone(topics);
        assertThat(tried).isEmpty();
        assertThat(events.deadLetters())
                .singleElement()
                .satisfies(dead -> assertThat(dead.cause())
                        .message()
                        .containsPattern("delivered [4-9] times.*aborted a transaction"));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void maxDeliveriesAboveTheLimitOfTheGroupIsRejected(int lanes) {
        Topics topics = shareTopics(1);
        StopReason reason =
                awaitStop(startShare(topics, settings(topics).lanes(lanes).maxDeliveries(6), topics.copy()));

        assertThat(reason.kind()).isEqualTo(Kind.CONFIGURATION);
        assertThat(reason.message()).contains("maxDeliveries=6", "share.delivery.count.limit=5");
    }

    @Test
    void aGroupThatForbidsRenewalsIsRejected() {
        Topics topics = shareTopics(1);
        configure(topics, Map.of("share.renew.acknowledge.enable", "false"));

        StopReason reason = awaitStop(startShare(topics, settings(topics), topics.copy()));

        assertThat(reason.kind()).isEqualTo(Kind.CONFIGURATION);
        assertThat(reason.message()).contains("share.renew.acknowledge.enable=true");
    }

    @Test
    void maxDeliveriesEqualToTheLimitOfTheGroupCausesAWarning() {
        Topics topics = shareTopics(1);
        feed(topics, 0, 1);
        try (CapturedLog log = new CapturedLog()) {
            startShare(topics, settings(topics).maxDeliveries(5), topics.copy());
            assertAllDone(topics);

            assertThat(log.lines("share.delivery.count.limit=5"))
                    .singleElement()
                    .asString()
                    .contains(topics.group());
        }
    }

    @Test
    void withoutAtLeastOnceItStartsOnlyOnClustersWithKip1289() {
        Topics topics = shareTopics(1);
        feed(topics, 0, 1);
        ShareProcessor processor = startShare(topics, exactlyOnceOnly(topics), topics.copy());
        if (guarantee() == Guarantee.EXACTLY_ONCE) {
            assertAllDone(topics);
            return;
        }
        StopReason reason = awaitStop(processor);
        assertThat(reason.kind()).isEqualTo(Kind.CONFIGURATION);
        assertThat(reason.message())
                .containsSubsequence(
                        "KIP-1289", "the feature kip1289.draft.version", "ledgerTopicPrefix", "atLeastOnce()");
        assertThat(processor.guarantee()).isEmpty();
    }
}
