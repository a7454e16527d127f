package io.github.kafkatxn.contract.group;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** With default settings, a deployment costs no finished work. */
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
