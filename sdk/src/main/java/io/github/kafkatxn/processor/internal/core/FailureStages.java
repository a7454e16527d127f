package io.github.kafkatxn.processor.internal.core;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The failures of one topic for the {@link DeadLetterGuard}. A success speaks only for the stages that it has passed.
 */
final class FailureStages {

    /** The failures that one kind of success refutes. */
    static final class Stage {
        final Suspects suspects = new Suspects();

        /** Null if no record has used its attempts since the last success. */
        @Nullable
        FailureRun run;

        /** A failure counts for this run if its attempt began before the end of the run. */
        @Nullable
        FailureRun ended;

        boolean isIdle() {
            return suspects.isEmpty() && (run == null || run.suspendedRecords() == 0);
        }
    }

    /**
     * The deserializer of the value has failed, which a tombstone never calls. A record stays here until it has a
     * result. Otherwise changing failures could postpone its timed release forever.
     */
    final Stage values = new Stage();

    /** Any other part of an attempt has failed. */
    final Stage transforms = new Stage();

    /** The brokers have rejected an output. A transform that returns shows nothing about that. Only a commit does. */
    final Stage outputs = new Stage();

    final List<Stage> all = List.of(values, transforms, outputs);

    /** {@return the stage of a task that has failed} */
    Stage of(Task task) {
        if (outputs.suspects.contains(task.first)) {
            return outputs;
        }
        return task.valueFailed || values.suspects.contains(task.first) ? values : transforms;
    }

    /**
     * {@return the run of {@link #transforms} for {@link #values}, and the reverse; null if there is none} The two
     * share the total of 4n and their timed releases. So an outage that breaks both costs no more letters than one that
     * breaks one.
     */
    @Nullable
    FailureRun siblingRun(Stage stage) {
        return stage == outputs ? null : (stage == values ? transforms : values).run;
    }

    long countedBeside(Stage stage) {
        long counted = 0;
        for (Stage other : all) {
            counted += other == stage || other.run == null ? 0 : other.run.countedForOthers();
        }
        return counted;
    }

    /** {@return how many records of other stages have left without certain evidence} */
    long leftBeside(Stage stage) {
        FailureRun sibling = siblingRun(stage);
        return countedBeside(stage) + (sibling == null ? 0 : sibling.uncountedForOthers());
    }

    boolean mayBeInOutage(Stage stage) {
        FailureRun sibling = siblingRun(stage);
        return (stage.run != null && stage.run.suspendsUnblamed()) || (sibling != null && sibling.suspendsUnblamed());
    }

    /** {@return whether an attempt that speaks for this stage has ever succeeded} */
    boolean hasSucceeded(Stage stage) {
        return (stage == values ? values : transforms).suspects.hasSucceeded();
    }
}
