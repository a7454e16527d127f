package io.github.kafkatxn.check;

import java.util.List;

/**
 * The result of one run.
 *
 * @param outputs the committed outputs, sorted
 * @param requests the transactional requests of all stages
 */
record Outcome(List<String> outputs, End end, boolean faultHappened, List<Scenario.Request> requests, String story) {
    enum End {
        FINISHED,
        FINISHED_AFTER_RESTART,
        /** After a restart, the application has committed more outputs, but no further offsets. */
        OUTPUTS_WITHOUT_OFFSETS,
        /** Inputs or transactions were left at the time limit, so a missing output may only be late. */
        UNFINISHED
    }

    boolean isFinished() {
        return end == End.FINISHED || end == End.FINISHED_AFTER_RESTART;
    }
}
