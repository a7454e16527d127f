package io.github.kafkatxn.contract.group;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** With default settings, a deployment costs no finished work, and leaves each instance its share of the input. */
abstract class DeploymentContract extends ProcessorFixture {

    @Test
    void partitionsThatStayKeepTheirFinishedWork() {
        Topics topics = topics(2);
        feedUniqueKeys(topics, 0, 20);
        feedUniqueKeys(topics, 1, 20);
        List<String> calls = new CopyOnWriteArrayList<>();
        AtomicBoolean outage = new AtomicBoolean(true);
        ProcessorBuilder<ExactlyOnceProcessor> builder = withLongTimeouts(withDefaults(topics))
                .maxAttempts(Integer.MAX_VALUE)
                .on(topics.input(), (record, outputs) -> {
                    if (record.offset() == 0 && outage.get()) {
                        throw new IllegalStateException("the later records finish, but cannot be committed");
                    }
                    calls.add(record.value());
                    topics.copy().transform(record, outputs);
                });
        start(builder);
        eventually("the later records").until(() -> calls.size() == 38);

        start(builder);
        awaitOwners(topics, 2);
        outage.set(false);

        assertCopied(topics);
        assertThat(Stream.of("0:", "1:")
                        .map(prefix -> calls.stream()
                                .filter(call -> call.startsWith(prefix))
                                .count()))
                .as("the calls of the partition that has stayed")
                .contains(20L);
    }

    /** Kafka's assignor alone balances the sum of all partitions, most of which are idle here. */
    @Test
    void eachInstanceHasItsShareOfTheInputAfterEachStepOfARollingDeployment() {
        Topics topics = topics(12);
        ProcessorBuilder<ExactlyOnceProcessor> builder = withLongTimeouts(withDefaults(topics))
                .consumerProperty("heartbeat.interval.ms", 100)
                .retryTopic(topic("retry", 12), Duration.ofMinutes(1))
                .replayTopic(topic("replays", 12))
                .on(topics.input(), topics.copy());
        Deque<ExactlyOnceProcessor> running = new ArrayDeque<>();
        for (int i = 0; i < 4; i++) {
            running.add(start(builder));
        }
        assertThat(inputsOfEachMember(topics, 4)).containsOnly(3L);

        for (int i = 0; i < 4; i++) {
            feedAll(topics, 2);
            running.add(start(builder));
            assertThat(inputsOfEachMember(topics, 5)).containsOnly(2L, 3L);
            running.remove().close();
            assertThat(inputsOfEachMember(topics, 4)).containsOnly(3L);
        }

        assertCopied(topics);
    }

    /** Waits until the group has so many members, and until they own all 36 partitions and each owns some. */
    private List<Long> inputsOfEachMember(Topics topics, int members) {
        return eventually(members + " members with all partitions")
                .ignoreExceptions()
                .until(
                        () -> probe().describe(topics.group()).members().stream()
                                .map(member -> member.assignment().topicPartitions())
                                .toList(),
                        owned -> owned.size() == members
                                && owned.stream().noneMatch(Set::isEmpty)
                                && owned.stream().mapToInt(Set::size).sum() == 36)
                .stream()
                .map(owned -> owned.stream()
                        .filter(partition -> partition.topic().equals(topics.in()))
                        .count())
                .toList();
    }

    private void awaitOwners(Topics topics, int count) {
        eventually(count + " members with partitions")
                .ignoreExceptions()
                .until(() -> probe().describe(topics.group()).members().stream()
                                .filter(member ->
                                        !member.assignment().topicPartitions().isEmpty())
                                .count()
                        == count);
    }
}
