package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.ClusterProbe;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.params.ParameterizedTest;

/** A group without offsets does not start on old records, because it may have processed them before a long stop. */
abstract class ExpiredOffsetsContract extends ExpiredOffsetsFixture {

    /** Partition 0 is young, and would get an offset if an instance looked only at its own partitions. */
    @ParameterizedTest
    @ExceptPoll
    void aServiceThatWasStoppedForEightDaysRepeatsNoRecord(ApplicationKind kind) {
        Topics topics = withCommittedStart(topics(2));
        Instant stop = daysAgo(8);
        appendAt(topics, 1, stop.minusSeconds(60), "1:done");
        try (Application before = start(copy(kind, topics))) {
            whileRunning(before, () -> probe().lag(topics.group(), topics.in()) == 0);
        }
        expireOffsets(topics);
        appendAt(topics, 1, stop.plusSeconds(60), "1:waiting");
        feed(topics, 0, 1);

        String refusal = refusal(copy(kind, topics));
        assertThat(refusal(copy(kind, topics))).as("a restart").contains(REFUSAL);
        assertThat(ClusterProbe.committedOffsets(probe().admin(), topics.group()))
                .isEmpty();
        followForStoppedService(refusal, stop);
        start(copy(kind, topics));

        assertCopied(topics);
    }

    @ParameterizedTest
    @ExceptPoll
    void aNewServiceOnAnOldTopicIsRefusedOnce(ApplicationKind kind) {
        Topics topics = topics(2);
        appendAt(topics, 0, daysAgo(8), "0:old");

        followForNewService(refusal(copy(kind, topics)));
        start(copy(kind, topics));

        assertCopied(topics);
    }

    /** The last record has the timestamp of an old event, as an output can have. */
    @ParameterizedTest
    @ExceptPoll
    void aNewServiceStartsIfTheOldRecordsAreDeleted(ApplicationKind kind) {
        Topics topics = topics(1);
        appendAt(topics, 0, daysAgo(12), "0:deleted");
        appendAt(topics, 0, daysAgo(7).plus(Duration.ofHours(1)), "0:first");
        appendAt(topics, 0, daysAgo(30), "0:second");
        get(probe().admin()
                .deleteRecords(Map.of(topics.partition(0), RecordsToDelete.beforeOffset(1)))
                .all());
        topics.fed().remove("0:deleted");

        start(copy(kind, topics));

        assertCopied(topics);
    }

    /** The brokers find an aborted record by its time, as they find a marker. A test cannot age a marker. */
    @ParameterizedTest
    @ExceptPoll
    void anOldOffsetWithoutACommittedRecordIsNoOldRecord(ApplicationKind kind) {
        Topics topics = topics(1);
        abort(new ProducerRecord<>(topics.in(), 0, daysAgo(8).toEpochMilli(), "key", "0:aborted"));
        feed(topics, 0, 1);

        start(copy(kind, topics));

        assertCopied(topics);
    }

    @ParameterizedTest
    @ExceptPoll
    void anApplicationThatChoosesTheResetReadsOldRecords(ApplicationKind kind) {
        Topics topics = topics(1);
        appendAt(topics, 0, daysAgo(8), "0:old");

        start(copy(kind, topics).consumerProperty("auto.offset.reset", "earliest"));

        assertCopied(topics);
    }

    @ParameterizedTest
    @ExceptPoll
    void aGroupWithOffsetsReadsASecondInputWithOldRecords(ApplicationKind kind) {
        Topics first = withCommittedStart(topics(1));
        Topics second = new Topics(first.group(), topic("more", 1), first.out(), first.deadLetters(), 1);
        appendAt(second, 0, daysAgo(20), "0:old");

        start(copy(kind, first).on(second.input(), second.copy()));

        assertCopied(second);
    }
}
