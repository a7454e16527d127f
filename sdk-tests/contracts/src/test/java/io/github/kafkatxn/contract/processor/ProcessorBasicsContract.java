package io.github.kafkatxn.contract.processor;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.TransactionListener.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Without failures a processor processes every record once and commits the offsets up to the end of the input. The next
 * instance continues at the committed offsets.
 */
abstract class ProcessorBasicsContract extends ProcessorFixture {

    @ParameterizedTest
    @EnumSource
    void everyRecordIsProcessedOnce(Protocol protocol) {
        Topics topics = topics();
        feed(topics, 0, 700);
        feed(topics, 1, 600);
        ProcessorEvents events = new ProcessorEvents();

        ExactlyOnceProcessor processor =
                start(withLongTimeouts(settings(topics, protocol, events)).on(topics.input(), topics.copy()));
        awaitLagZero(topics);
        feed(topics, 0, 10);
        assertExactlyOnce(topics);

        eventually("the events of all records").until(() -> events.processed() == 1310);
        assertThat(events.ends()).containsOnly(Outcome.COMMITTED);
        assertThat(events.repeats()).isEmpty();
        assertThat(processor.stopReason()).isEmpty();
        processor.close();
        assertThat(awaitStop(processor).kind()).isEqualTo(StopReason.Kind.REQUESTED);
    }

    @ParameterizedTest
    @EnumSource
    void lanesShareThePartitions(Protocol protocol) {
        Topics topics = topics(6);
        Set<Thread> threads = ConcurrentHashMap.newKeySet();

        start(settings(topics, protocol).lanes(3).on(topics.input(), (record, outputs) -> {
            threads.add(Thread.currentThread());
            outputs.send(topics.output(), record.key(), record.value());
        }));
        eventually("records on every lane").until(() -> {
            feedAll(topics, 20);
            return threads.size() == 3;
        });

        assertExactlyOnce(topics);
        assertThat(threads).hasSize(3);
    }

    @ParameterizedTest
    @EnumSource
    void theNextInstanceContinuesAtTheCommittedOffsets(Protocol protocol) {
        Topics topics = topics();
        for (int i = 0; i < 3; i++) {
            feed(topics, 0, 50);
            feed(topics, 1, 30);
            ExactlyOnceProcessor processor = start(settings(topics, protocol).on(topics.input(), topics.copy()));
            awaitLagZero(topics);
            processor.close();
            assertThat(awaitStop(processor).isRequested()).isTrue();
        }
        assertExactlyOnce(topics);
    }

    /** Replicas of an application have the same settings. Neither of them may disturb the other. */
    @ParameterizedTest
    @EnumSource
    void twoInstancesWithTheSameSettingsShareThePartitions(Protocol protocol) {
        Topics topics = topics(4);
        ProcessorEvents events = new ProcessorEvents();
        Set<Thread> threads = ConcurrentHashMap.newKeySet();
        List<ExactlyOnceProcessor> both = new ArrayList<>();

        for (int i = 0; i < 2; i++) {
            both.add(start(withLongTimeouts(settings(topics, protocol, events))
                    .on(topics.input(), (record, outputs) -> {
                        threads.add(Thread.currentThread());
                        outputs.send(topics.output(), record.key(), record.value());
                    })));
        }
        eventually("records on both instances").until(() -> {
            feedAll(topics, 20);
            return threads.size() == 2;
        });

        assertExactlyOnce(topics);
        assertThat(events.recreated()).isEmpty();
        assertThat(both).allMatch(processor -> processor.stopReason().isEmpty());
    }

    /** The position of the consumer is behind all three records, and the third one is not processed. */
    @ParameterizedTest
    @EnumSource
    void theCommittedOffsetIsNeverBehindAnUnprocessedRecord(Protocol protocol) {
        Topics topics = topics(1);
        appendInTransaction(topics, 0, List.of("0:0", "0:1", "0:2"), true);
        CountDownLatch third = new CountDownLatch(1);
        CountDownLatch stopping = new CountDownLatch(1);

        ExactlyOnceProcessor processor = start(settings(topics, protocol).on(topics.input(), (record, outputs) -> {
            outputs.send(topics.output(), record.key(), record.value());
            if (record.offset() == 2) {
                third.countDown();
                hold(stopping);
                throw new IllegalStateException("not yet");
            }
        }));
        await(third);
        probe().awaitCommittedOffset(topics.group(), topics.partition(0), 2);
        processor.stop();
        stopping.countDown();
        assertThat(awaitStop(processor).isRequested()).isTrue();
        assertThat(probe().committedOffset(topics.group(), topics.partition(0))).hasValue(2);

        start(settings(topics, protocol).on(topics.input(), topics.copy()));
        assertExactlyOnce(topics);
    }

    /** The input topics have values of different types, and each has its own transform. */
    @Test
    void eachInputTopicHasItsOwnTypesAndTransform() {
        Topics texts = topics(1);
        Topics bytes = topics(1);
        Topic<byte[], byte[]> rawInput = Topic.of(bytes.in(), Serdes::ByteArray, Serdes::ByteArray);
        Topic<byte[], byte[]> rawOutput = Topic.of(bytes.out(), Serdes::ByteArray, Serdes::ByteArray);
        feed(texts, 0, 20);
        feed(bytes, 0, 20);

        start(settings(texts, newestProtocol())
                .on(texts.input(), texts.copy())
                .on(rawInput, (record, outputs) -> outputs.send(rawOutput, record.key(), record.value())));

        assertExactlyOnce(texts);
        eventually("the other topic").until(() -> probe().lag(texts.group(), bytes.in()) == 0);
        assertEachOnce(bytes);
    }
}
