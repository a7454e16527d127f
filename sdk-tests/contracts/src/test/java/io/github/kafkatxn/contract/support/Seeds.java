package io.github.kafkatxn.contract.support;

import java.util.stream.LongStream;

/** The seeds of a random test of the first level. A seed repeats the random choices, but not the timing of threads. */
public final class Seeds {
    private Seeds() {}

    /**
     * Returns the seeds from 1 to a count, so that each build tries the same cases. {@code -Dsimulation.seed=N}
     * replaces them with one seed, and {@code -Dsimulation.seeds=N} with that many new ones.
     */
    public static LongStream upTo(int count) {
        Long seed = Long.getLong("simulation.seed");
        if (seed != null) {
            return LongStream.of(seed);
        }
        Integer drawn = Integer.getInteger("simulation.seeds");
        return drawn == null
                ? LongStream.rangeClosed(1, count)
                : LongStream.generate(System::nanoTime).limit(drawn);
    }
}
