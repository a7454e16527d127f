package io.github.kafkatxn.processor.internal.core;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The failures of one topic for the {@link DeadLetterGuard}, by the stage at which a record has failed: the
 * deserializer of the value, the transform, or the write of the outputs. A successful record proves only that the
 * stages which it has passed are working. For example, a tombstone shows nothing about the deserializer of the values.
 */
final class FailureStages {

    /**
     * The failures at one stage of processing, such as the transform. Only a record that passes this stage shows that
     * it works.
     */
    static final class Stage {
        final Suspects suspects = new Suspects();

        /** The current series of records that have used their attempts; null if none has since the last success. */
        @Nullable
        FailureRun run;

        /**
         * The previous series of failures, which a success has ended. An attempt that began before that end and fails
         * later still counts for it, because it may have met the same outage.
         */
        @Nullable
        FailureRun ended;

        boolean isIdle() {
            return suspects.isEmpty() && (run == null || run.suspendedRecords() == 0);
        }
    }

    /**
     * The failures in the deserializer of the value, which a tombstone never calls. Once a record has failed there, its
     * later failures count here too until it has a result, even if they happen in the transform. The reason is the
     * timer that lets a failed record become a dead letter after a long time without a success. Each time the record
     * changed between this stage and {@link #transforms}, that timer would restart, so the record could wait forever.
     */
    final Stage values = new Stage();

    /** The failures in any other part of an attempt, such as the transform or a serializer. */
    final Stage transforms = new Stage();

    /**
     * The records whose outputs a broker has rejected. A transform that returns does not show that the brokers accept
     * outputs again, so only a commit counts as a success here.
     */
    final Stage outputs = new Stage();

    final List<Stage> all = List.of(values, transforms, outputs);

    /** {@return where the first record of a task has failed: in its outputs, its value's deserializer, or elsewhere} */
    Stage of(Task task) {
        if (outputs.suspects.contains(task.first)) {
            return outputs;
        }
        return task.valueFailed || values.suspects.contains(task.first) ? values : transforms;
    }

    /**
     * {@return the current series of failures at the sibling stage; null if that stage has none, or for
     * {@link #outputs}, which has no sibling} {@link #values} and {@link #transforms} are siblings. They share the
     * limit for dead letters, and the timer that allows a few more after a long time without a success. So an outage
     * that breaks both the deserializer and the transform causes no more dead letters than an outage of one of them.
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

    /**
     * {@return how many records that failed at the other stages have become dead letters or moved to a retry topic,
     * without proof that they are bad}
     */
    long leftBeside(Stage stage) {
        FailureRun sibling = siblingRun(stage);
        return countedBeside(stage) + (sibling == null ? 0 : sibling.uncountedForOthers());
    }

    boolean mayBeInOutage(Stage stage) {
        FailureRun sibling = siblingRun(stage);
        return (stage.run != null && stage.run.suspendsUnblamed()) || (sibling != null && sibling.suspendsUnblamed());
    }

    /**
     * {@return whether any record has ever passed this stage} For the stage {@link #outputs}, a successful transform
     * counts instead. That stage notes commits only after a broker has rejected an output, so it does not know the
     * earlier ones.
     */
    boolean hasSucceeded(Stage stage) {
        return (stage == values ? values : transforms).suspects.hasSucceeded();
    }
}
