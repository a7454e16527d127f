package io.github.kafkatxn.check;

/** The code under test. The check runs many instances at once, so they must share no mutable state. */
@FunctionalInterface
public interface Application {
    /**
     * Processes records while {@link Instance#isRunning()}, and then closes its clients. If this method throws or
     * returns earlier, the check calls it again, as a supervisor restarts a process.
     */
    void run(Instance instance) throws Exception;
}
