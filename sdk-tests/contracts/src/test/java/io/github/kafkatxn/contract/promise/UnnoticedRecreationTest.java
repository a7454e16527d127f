package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** An input topic is deleted and created again between two requests of the consumer. Only the topic id shows that. */
@Tag("exhaustive")
@OnCluster(REFERENCE)
class UnnoticedRecreationTest extends PromiseFixture {

    @ParameterizedTest
    @ExceptPoll
    void withTheResetPolicyLatestEachPartitionOfTheNewTopicIsReadFromTheStart(ApplicationKind kind) {
        Topics topics = topics(24);
        ProcessorEvents events = new ProcessorEvents();
        start(settings(kind, topics, Protocol.CLASSIC, events)
                .consumerProperty("auto.offset.reset", "latest")
                .on(topics.input(), topics.copy()));
        probe().awaitCommittedOffset(topics.group(), topics.partition(0), 0);
        feed(topics, 0, 1);
        assertExactlyOnce(topics);
        recreateWithRecords(topics, 24, 2, ApiKey.FETCH, ApiKey.HEARTBEAT, ApiKey.JOIN_GROUP);

        eventually("all records").until(() -> events.processed() >= 49);
        assertEachOnceInAnyOrder(topics);
    }

    static Stream<Arguments> secondAnswers() {
        return withEachKindExceptPoll("correct", "error", "stale");
    }

    @ParameterizedTest
    @MethodSource("secondAnswers")
    void aNewTopicThatEndsAtTheOldPositionIsReadFromTheStart(ApplicationKind kind, String secondAnswer)
            throws Exception {
        Topics topics = topics(1);
        feed(topics, 0, 3);
        ProcessorEvents events = new ProcessorEvents();
        start(settings(kind, topics, Protocol.CLASSIC, events).on(topics.input(), topics.copy()));
        eventually("the old records").until(() -> events.processed() == 3);
        FaultRule fetch = holdEvery(ApiKey.FETCH);
        fetch.awaitHit();
        Uuid oldId = probe().admin()
                .describeTopics(List.of(topics.in()))
                .allTopicNames()
                .get()
                .values()
                .iterator()
                .next()
                .topicId();

        recreateWithRecords(topics, 1, 3);
        if (!secondAnswer.equals("correct")) {
            // The first answer shows the new id, and the second one should confirm it.
            AtomicInteger answers = new AtomicInteger();
            cluster()
                    .faults()
                    .on(ApiKey.DESCRIBE_TOPIC_PARTITIONS)
                    .topic(topics.in())
                    .times(2)
                    .changeAnswer(DescribeTopicPartitionsResponseData.class, answer -> {
                        if (answers.incrementAndGet() == 2) {
                            Errors error = secondAnswer.equals("error") ? Errors.UNKNOWN_SERVER_ERROR : Errors.NONE;
                            answer.topics()
                                    .forEach(topic -> topic.setTopicId(oldId).setErrorCode(error.code()));
                        }
                    });
        }
        fetch.remove();

        eventually("the new records").until(() -> events.processed() == 6);
        assertEachOnceInAnyOrder(topics);
    }

    /** The broker refuses an output while the offsets of the deleted topic are on their way. */
    @ParameterizedTest
    @MethodSource("outputErrors")
    void anOutputThatFailsInTheSameTransactionHidesNoRecordOfTheNewTopic(ApplicationKind kind, Errors ofOutput) {
        Topics topics = topics(1);
        feed(topics, 0, 3);
        ProcessorEvents events = new ProcessorEvents();
        AtomicBoolean armed = new AtomicBoolean();
        var copy = topics.copy();
        start(settings(kind, topics, Protocol.CLASSIC, events).on(topics.input(), (record, outputs) -> {
            if (armed.getAndSet(false)) {
                recreateWithRecords(topics, 1, 6);
                cluster().faults().on(ApiKey.PRODUCE).topic(topics.out()).answerWith(ofOutput);
                cluster().faults().on(ApiKey.TXN_OFFSET_COMMIT).delayAnswer(Duration.ofMillis(300));
            }
            copy.transform(record, outputs);
        }));
        probe().awaitCommittedOffset(topics.group(), topics.partition(0), 3);

        armed.set(true);
        feed(topics, 0, 1);

        probe().awaitCommittedOffset(topics.group(), topics.partition(0), 6);
        assertThat(probe().committedValues(topics.out())).hasSize(3 + 6).doesNotHaveDuplicates();
        assertThat(probe().committedValues(topics.deadLetters())).isEmpty();
    }

    /**
     * A loop for lists has no dead letters. So it rightly stops if it learns of an invalid output before the offsets.
     */
    static Stream<Arguments> outputErrors() {
        return Stream.concat(
                withEachKind(Errors.TRANSACTION_ABORTABLE, Errors.PRODUCER_FENCED),
                Stream.of(ApplicationKind.PROCESSOR, ApplicationKind.RECORD_LOOP)
                        .map(kind -> Arguments.of(kind, Errors.INVALID_RECORD)));
    }

    /** Recreates the topic and fills each partition, while the brokers hold these requests. */
    private void recreateWithRecords(Topics topics, int partitions, int records, ApiKey... requests) {
        List<FaultRule> held = Stream.of(requests).map(this::holdEvery).toList();
        probe().deleteTopic(topics.in());
        probe().createTopic(topics.in(), partitions);
        append(
                topics,
                IntStream.range(0, partitions * records)
                        .mapToObj(i -> new ProducerRecord<>(topics.in(), i % partitions, "key", "new" + i))
                        .toList());
        held.forEach(FaultRule::remove);
    }

    private FaultRule holdEvery(ApiKey key) {
        return cluster().faults().on(key).everyTime().hold();
    }
}
