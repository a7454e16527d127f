package io.github.kafkatxn.contract.promise;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.EnumSource.Mode.EXCLUDE;

import io.github.kafkatxn.loop.LoopListener;
import io.github.kafkatxn.processor.OutageException;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.result.Action;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The code calls another system that fails or is slow. The tests count what that costs. */
abstract class OtherSystemContract extends PromiseFixture {

    /** The code for a list may have changed its records, so that loop must fetch them again. */
    @ParameterizedTest
    @EnumSource(
            mode = EXCLUDE,
            names = {"LIST_LOOP", "POLL"})
    @Tag("exhaustive")
    void aFailureThatPassesIsRepeatedFromMemory(ApplicationKind kind) {
        Topics topics = topics(4);
        feed(topics, 0, 3_000);
        Set<Long> failed = ConcurrentHashMap.newKeySet();
        FetchedBytes fetched = new FetchedBytes();

        start(copy(kind, topics)
                .consumerProperty("fetch.max.wait.ms", 500)
                .listener(fetched)
                .on(topics.input(), (record, outputs) -> {
                    if (record.offset() % 100 == 37 && failed.add(record.offset())) {
                        throw new OutageException("503");
                    }
                    topics.copy().transform(record, outputs);
                }));

        awaitLagZero(topics);
        assertThat(fetched.sum()).as("bytes for a backlog of 54,000").isBetween(50_000L, 110_000L);
        assertEachOnceInAnyOrder(topics);
    }

    /** The service allows 200 calls in each period. A period ends after twelve refusals, and the fourth is the last. */
    @ParameterizedTest
    @ExceptPoll
    @Tag("exhaustive")
    void underARateLimitAQuarterOfTheCallsIsCommitted(ApplicationKind kind) {
        Topics topics = topics(3);
        feedAll(topics, 2_000);
        AtomicInteger calls = new AtomicInteger();
        Application application =
                start(copy(kind, topics).loopListener(new LoopListener() {}).on(topics.input(), (record, outputs) -> {
                    int call = calls.getAndIncrement();
                    if (call % 212 >= 200 || call >= 4 * 212) {
                        throw new OutageException("429");
                    }
                    topics.copy().transform(record, outputs);
                }));

        whileRunning(application, () -> calls.get() >= 4 * 212);
        application.close();

        assertThat(probe().committedValues(topics.out()))
                .doesNotHaveDuplicates()
                .size()
                .isBetween(200, 800);
    }

    @Test
    @Tag("exhaustive")
    void aBulkCallThatFailsOnceIsNotRepeatedForEachPartition() {
        Topics topics = topics(200);
        append(
                topics,
                IntStream.range(0, 200)
                        .mapToObj(n -> new ProducerRecord<>(topics.in(), n, "key", n + ":0000"))
                        .toList());
        AtomicInteger calls = new AtomicInteger();

        start(copy(ApplicationKind.LIST_LOOP, topics).bulkCall(records -> {
            // The first polls can have only the few partitions whose start is known.
            if ((records >= 30 || calls.get() > 0) && calls.incrementAndGet() == 1) {
                throw new OutageException("connection reset");
            }
        }));

        assertCopied(topics);
        assertThat(calls).hasValueBetween(2, 10);
    }

    @ParameterizedTest
    @EnumSource(
            mode = EXCLUDE,
            names = {"PROCESSOR", "POLL"})
    void whileARecordBacksOffNoCallOfALoopSucceeds(ApplicationKind kind) {
        Topics topics = topics(1);
        AtomicInteger failures = new AtomicInteger();
        var outage = new OutageException("the database is away");
        var loop = (LoopApplication) startWorking(topics, copy(kind, topics).on(topics.input(), (record, outputs) -> {
            if (record.offset() == 5) {
                failures.incrementAndGet();
                throw outage;
            }
        }));
        feed(topics, 0, 1);
        whileRunning(loop, () -> failures.get() > 0);
        int earlier = loop.results().size();

        whileRunning(loop, () -> loop.results().size() > earlier + failures.get());

        assertThat(loop.results().stream().skip(earlier)).isNotEmpty().allSatisfy(result -> {
            assertThat(result.action()).contains(Action.RETRY_CALL);
            assertThat(result.error().orElseThrow().cause()).isSameAs(outage);
            assertThat(result.error().orElseThrow().message()).contains("offset 5 of " + topics.partition(0));
        });
    }

    @ParameterizedTest
    @CsvSource({"LIST_LOOP, CLASSIC", "RECORD_LOOP, CONSUMER"})
    @Tag("exhaustive")
    void loadsThatTogetherOutlastThePollIntervalAreNotRepeated(ApplicationKind kind, Protocol protocol) {
        Topics topics = topics(20);
        startWorking(topics, copy(kind, topics)).close();
        feed(topics, 0, 5);
        AtomicInteger loads = new AtomicInteger();

        Application application = start(withLongTimeouts(settings(kind, topics, protocol))
                .consumerProperty("max.poll.interval.ms", 4_000)
                .loopListener(loading(Duration.ofMillis(300), loads))
                .on(topics.input(), topics.copy()));

        whileRunning(
                application,
                () -> loads.get() > 20 || (loads.get() == 20 && probe().lag(topics.group(), topics.in()) == 0));
        assertThat(loads).hasValue(20);
        assertCopied(topics);
    }

    @Test
    @Tag("exhaustive")
    void oneLoadThatAlwaysOutlastsThePollIntervalStopsTheLoop() {
        Topics topics = topics(1);

        Application application = start(settings(ApplicationKind.RECORD_LOOP, topics, Protocol.CLASSIC)
                .consumerProperty("max.poll.interval.ms", 1_000)
                .loopListener(loading(Duration.ofSeconds(2), new AtomicInteger()))
                .on(topics.input(), topics.copy()));

        assertThat(awaitStop(application, StopReason.Kind.CONFIGURATION))
                .contains("onAssigned for " + topics.partition(0), "increase max.poll.interval.ms");
    }

    private static LoopListener loading(Duration time, AtomicInteger loads) {
        return new LoopListener() {
            @Override
            public void onAssigned(TopicPartition partition, long offset) {
                loads.incrementAndGet();
                try {
                    takeTime(time);
                } catch (InterruptedException e) {
                    throw new InterruptException(e);
                }
            }
        };
    }
}
