package io.github.kafkatxn.contract.producer;

import io.github.kafkatxn.cluster.ReferenceCluster;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * An application makes the single calls and follows each action, among random faults, interrupts and wrong calls. Each
 * input must have one output, and no result may contradict a {@code read_committed} reader. {@code -Dsimulation.seed=N}
 * repeats the random choices, but not the timing of the threads.
 */
@Tag("exhaustive")
@Timeout(900)
class ProducerSimulationTest {
    private static final int TRANSACTIONS = Integer.getInteger("simulation.producer.transactions", 40);

    @ParameterizedTest
    @EnumSource
    void eachResultIsTrue(SimulatedInput.Kind kind) {
        long seed = Long.getLong("simulation.seed", System.nanoTime());
        String name = kind + " with -Dsimulation.seed=" + seed;
        System.out.println(name);
        try (ReferenceCluster kafka = ReferenceCluster.start(kind.cluster());
                RandomFaults faults = new RandomFaults(kafka, kind, seed);
                ProducerSimulation simulation = new ProducerSimulation(kafka, kind, faults)) {
            simulation.run(TRANSACTIONS);
            simulation.assertResultsAreTrue();
        } catch (RuntimeException | AssertionError e) {
            throw new AssertionError(name + ": " + e.getMessage(), e);
        }
    }
}
