package io.github.kafkatxn.processor.internal.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.github.kafkatxn.processor.TransformOrder;
import io.github.kafkatxn.processor.internal.core.failure.Consequence;
import io.github.kafkatxn.processor.internal.core.failure.Fate;
import io.github.kafkatxn.processor.internal.core.failure.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** The rules about holds that the simulation does not reach. */
class HoldsTest extends CoreFixture {
    private final MissingTopicException noOutput = new MissingTopicException("out", null);
    private final Verdict noTenant = new Verdict.Outage(new MissingTopicException(noOutput, "in"));

    @Test
    void theRetriesOfDeletedTopicsWaitForOneMinuteInTotal() {
        poll(assign(), 3);
        long start = now;

        for (int i = 0; i < 3; i++) {
            assertThat(failUntilItEnds(noTenant))
                    .isInstanceOfSatisfying(
                            Consequence.Leaves.class,
                            leaves -> assertThat(leaves.fate()).isInstanceOf(Fate.DeadLetter.class));
            assertThat(Duration.ofNanos(now - start)).isBetween(Duration.ofSeconds(60), Duration.ofSeconds(63));
        }
    }

    @Test
    void aLaterRetryWaitsAgainBecauseTheTopicsMayHaveExistedMeanwhile() {
        PartitionQueue queue = assign();
        poll(queue, 1);
        failUntilItEnds(noTenant);
        now += Duration.ofMinutes(2).toNanos();
        long start = now;
        poll(queue, 1);

        assertThat(failUntilItEnds(noTenant)).isInstanceOf(Consequence.Leaves.class);
        assertThat(Duration.ofNanos(now - start)).isGreaterThan(Duration.ofMinutes(1));
    }

    @Test
    void aMissingOutputOfAnExistingInputStopsTheProcessor() {
        poll(assign(), 1);

        assertThat(failUntilItEnds(new Verdict.Outage(noOutput))).isInstanceOf(Consequence.Stops.class);
    }

    @Test
    void thePauseOfATopicDoesNotCountAsATimeOfItsOutage() {
        poll(assign(), 1);
        failNext(OUTAGE, 0);
        core.status().setPaused("in", true, now);
        now += Duration.ofHours(2).toNanos();
        assertThat(core.workers().nextTask(now)).isNull();

        core.status().setPaused("in", false, now);

        assertThat(failNext(OUTAGE, 0)).isEmpty();
    }

    @Test
    void theLaneAsksForAnIdUntilABrokerConfirmsIt() {
        Reading reading = core.input().reading();
        PartitionQueue queue = new PartitionQueue(
                new TopicPartition("in", 0), Uuid.ONE_UUID, PartitionRules.ofRecords(TransformOrder.KEY));
        core.input().assigned(queue);

        reading.described(Set.of("in"), Set.of());
        assertThat(reading.topicsToDescribe()).containsExactly("in");
        assertThat(reading.withoutFetches()).isEmpty();

        reading.described(Set.of("in"), Set.of("in"));
        assertThat(reading.topicsToDescribe()).isEmpty();
    }

    @Test
    void aPartitionWithoutATopicIdHasNoPositionToRewind() {
        PartitionQueue queue = assign();

        assertThat(core.input().reading().withoutPosition()).containsExactly(queue);
        assertThatIllegalStateException().isThrownBy(() -> queue.state.rewind(new OffsetAndMetadata(0)));
    }

    private Consequence failUntilItEnds(Verdict verdict) {
        while (true) {
            assertThat(core.workers().nextTaskAt()).isNotEqualTo(Times.NEVER);
            now = Math.max(now, core.workers().nextTaskAt());
            Task task = core.workers().nextTask(now);
            if (task == null) {
                continue;
            }
            Consequence consequence = core.workers().failed(task, verdict, Set.of(), now);
            if (consequence instanceof Consequence.Leaves leaves) {
                core.workers().gaveUp(task, new Result(List.of(), 1, leaves.fate()));
            }
            if (!(consequence instanceof Consequence.Waits)) {
                return consequence;
            }
        }
    }
}
