package io.github.kafkatxn.contract.share;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;

import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ShareFaultsFixture;
import java.time.Duration;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Processors of a share group crash at random moments while brokers stop and leaders move. Each record still has
 * exactly one output or one dead letter. The name of the test contains the seed; {@code -Dsimulation.seed=N} repeats
 * it. The Maven profile {@code simulation} runs longer simulations.
 */
@Timeout(3600)
@Tag("exhaustive")
@OnCluster(value = REFERENCE, shareVersion = 3)
class ShareProcessorSimulationTest extends ShareFaultsFixture {
    private static final int STEPS = Integer.getInteger("simulation.share.steps", 12);
    private static final int ROUNDS = Integer.getInteger("simulation.share.rounds", 1);

    static LongStream seeds() {
        Long seed = Long.getLong("simulation.seed");
        return seed == null ? LongStream.generate(System::nanoTime).limit(ROUNDS) : LongStream.of(seed);
    }

    private boolean usesLedger;

    @Override
    protected boolean usesLedger() {
        return usesLedger;
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void theSameHoldsWithALedger(long seed) {
        usesLedger = true;
        eachRecordHasOneOutputOrDeadLetter(seed);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void eachRecordHasOneOutputOrDeadLetter(long seed) {
        Topics topics = shareTopicsWithShortLocks(2);
        ShareSimulation simulation = new ShareSimulation(this, cluster(), topics, seed);
        try {
            simulation.run(STEPS);
            eventually("an output or dead letter of each record")
                    .atMost(Duration.ofMinutes(3))
                    .until(() -> probe().committedValues(topics.out()).size()
                                    + probe().committedValues(topics.deadLetters())
                                            .size()
                            >= topics.fed().size());
            assertAllDone(topics);
        } catch (RuntimeException | AssertionError e) {
            throw new AssertionError("-Dsimulation.seed=" + seed + ": " + e.getMessage() + "\n" + simulation, e);
        }
    }
}
