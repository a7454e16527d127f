package io.github.kafkatxn.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.processor.PartitionStatus;
import io.github.kafkatxn.processor.WaitReason;
import io.github.kafkatxn.processor.internal.status.StatusSource;
import io.github.kafkatxn.processor.internal.status.StatusSource.State;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class StatusGaugesTest {
    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();

    @AutoClose
    private final TransactionMetrics metrics = TransactionMetrics.create(registry);

    @Test
    void theGaugesExistFromTheFirstSourceUntilTheClose() {
        assertThat(states()).isEmpty();
        attach("a", waiting(WaitReason.RETRY, 1));
        System.gc();
        assertThat(states()).containsExactly("running");
        assertThat(stuckHours()).isOne();

        metrics.close();
        attach("a");
        assertThat(registry.getMeters()).isEmpty();
    }

    @Test
    void aCallerWithItsOwnGaugesGetsNone() {
        metrics.ignoreStatusSources();
        var before = registry.getMeters();
        attach("a");

        assertThat(registry.getMeters()).hasSameElementsAs(before);
        assertThat(registry.find("kafka.txn.processor.state").gauges()).isEmpty();
    }

    @Test
    void eachFailureShowsUntilItsGroupStartsASuccessor() {
        List.of(attach("a"), attach("a")).forEach(state -> state.set(State.FAILED));
        attach("b");
        attach("a");
        assertThat(states()).containsExactlyInAnyOrder("running", "failed");

        attach("a");
        assertThat(states()).containsExactly("running");
    }

    @Test
    void onlyTheSourcesThatHaveNotEndedCount() {
        var first = attach("a", waiting(WaitReason.RETRY, 1));
        var second = attach("b", waiting(WaitReason.RETRY, 2), waiting(WaitReason.RETRY, 3));
        assertThat(stuckHours()).isEqualTo(3);

        second.set(State.STOPPED);
        assertThat(stuckHours()).isOne();
        assertThat(states()).containsExactly("running");

        first.set(State.STOPPED);
        assertThat(stuckHours()).isZero();
        assertThat(states()).containsExactly("stopped");
    }

    @ParameterizedTest
    @EnumSource
    void anIntendedWaitIsNotStuck(WaitReason reason) {
        attach("a", waiting(reason, 1));

        var intended = Set.of(WaitReason.PAUSED, WaitReason.NOT_DUE, WaitReason.RATE_LIMIT);
        assertThat(stuckHours()).isEqualTo(intended.contains(reason) ? 0 : 1);
    }

    private AtomicReference<State> attach(String group, PartitionStatus... partitions) {
        var state = new AtomicReference<>(State.RUNNING);
        metrics.attach(new StatusSource(group, state::get, () -> List.of(partitions)));
        return state;
    }

    private static PartitionStatus waiting(WaitReason reason, long hours) {
        var wait = new PartitionStatus.Wait(0, reason, Instant.now().minusSeconds(3600 * hours), "", null);
        return new PartitionStatus(new TopicPartition("orders", 0), 0, 1, wait);
    }

    private List<String> states() {
        return registry.find("kafka.txn.processor.state").gauges().stream()
                .filter(gauge -> gauge.value() == 1)
                .map(gauge -> gauge.getId().getTag("state"))
                .toList();
    }

    private long stuckHours() {
        return Math.round(registry.get("kafka.txn.stuck.age").timeGauge().value(TimeUnit.HOURS));
    }
}
