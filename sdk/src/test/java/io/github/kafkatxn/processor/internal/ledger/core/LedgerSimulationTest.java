package io.github.kafkatxn.processor.internal.ledger.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.processor.internal.ledger.core.ModelCluster.End;
import io.github.kafkatxn.processor.internal.ledger.core.ModelCluster.Ended;
import io.github.kafkatxn.processor.internal.ledger.core.ModelCluster.Fault;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Drives the decisions of the ledger with three members and two partitions. A run has faults first, and then a calm
 * phase in which all records must finish. The same seed gives the same run. {@code -Dledger.seeds} sets their number,
 * and {@code -Dledger.seed} the first one.
 */
class LedgerSimulationTest {
    private static final int MEMBERS = 3;
    private static final int STEPS = 20_000;

    @Test
    void noRecordIsLostOrDuplicatedAndOnlyAnOperatorsMistakeStopsTheProcessor() {
        assertThat(eventsOf(0, 500))
                .containsAll(
                        Arrays.stream(Disposal.values()).map(Disposal::name).toList())
                .contains(ClaimCheck.RIVAL.name(), "poll beside held records", "held record delivered again");
    }

    @Test
    @Tag("exhaustive")
    void furtherSeedsReachEachFaultAndEachDecision() {
        assertThat(eventsOf(Long.getLong("ledger.seed", 500), Long.getLong("ledger.seeds", 5_000)))
                .containsAll(Arrays.stream(Fault.values()).map(Fault::name).toList())
                .containsAll(
                        Arrays.stream(ClaimCheck.values()).map(ClaimCheck::name).toList())
                .contains("reader behind the cut", "start offset below the floor");
    }

    /** Runs the correct protocol with these seeds. */
    private static Set<String> eventsOf(long firstSeed, long seeds) {
        System.out.println("-Dledger.seed=" + firstSeed + " -Dledger.seeds=" + seeds);
        Set<String> events = new HashSet<>();
        for (long seed = firstSeed; seed < firstSeed + seeds; seed++) {
            ModelCluster cluster = new ModelCluster(seed, Set.of());
            End end = run(cluster, Variant.ALL_RULES);
            assertThat(end).as("seed %d, step %d", seed, cluster.step).isIn(End.FINISHED, End.STOPPED);
            events.addAll(cluster.events);
        }
        return events;
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "ALL_RULES")
    void eachRuleIsNeeded(Variant variant) {
        assertThat(LongStream.range(variant.firstSeed(), 200_000)
                        .filter(seed -> run(new ModelCluster(seed, variant.excluded), variant) == variant.expected)
                        .findFirst())
                .as("a seed that ends with %s", variant.expected)
                .isPresent();
    }

    private static End run(ModelCluster cluster, Variant variant) {
        ModelMember[] members = new ModelMember[MEMBERS];
        Arrays.setAll(members, number -> new ModelMember(cluster, variant));
        int faultySteps = cluster.random.nextInt(100, 1_200);
        try {
            for (; cluster.step < STEPS; cluster.step++) {
                cluster.calm = cluster.step > faultySteps;
                cluster.advance();
                int number = cluster.random.nextInt(MEMBERS);
                if (cluster.random.nextInt(3) == 0 && cluster.happens(Fault.CRASH, 1)) {
                    members[number].crashed = true;
                    members[number] = new ModelMember(cluster, variant);
                } else if (cluster.happens(Fault.PAUSE, 1)) {
                    members[number].pausedUntil = cluster.step + cluster.random.nextInt(400);
                } else if (!members[number].isPaused()) {
                    members[number].step();
                }
                if (cluster.isFinished() && Arrays.stream(members).allMatch(ModelMember::isIdle)) {
                    return End.FINISHED;
                }
            }
            return End.STUCK;
        } catch (Ended ended) {
            return ended.end;
        }
    }
}
