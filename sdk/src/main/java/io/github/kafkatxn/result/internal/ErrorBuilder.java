package io.github.kafkatxn.result.internal;

import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;

/** Builds a changed copy of an error, for callers that know more than the classifier. Not thread-safe. */
public final class ErrorBuilder {
    private final TxnError original;
    private Action action;
    private Throwable cause;
    private Map<TopicPartition, Throwable> partitions;
    private boolean inDoubt;
    private String description;
    private String nextStep;

    private ErrorBuilder(TxnError original) {
        this.original = original;
        this.action = original.action();
        this.cause = original.cause();
        this.partitions = original.partitions();
        this.inDoubt = original.inDoubt();
        this.description = original.description();
        this.nextStep = original.nextStep();
    }

    /** {@return a builder with the components of an error} */
    public static ErrorBuilder from(TxnError error) {
        return new ErrorBuilder(error);
    }

    /** {@return a copy of an error with more sentences at the end of its description} */
    public static TxnError withDetail(TxnError error, String detail) {
        return from(error).detail(detail).build();
    }

    /**
     * {@return an error that is no longer in doubt, because the transaction was not committed} Its texts are written
     * again. The details that followed the description of the classifier stay.
     */
    public static TxnError notCommitted(TxnError error) {
        if (!error.inDoubt()) {
            return error;
        }
        String before = describe(error, true);
        String details =
                error.description().startsWith(before) ? error.description().substring(before.length()) : "";
        ErrorBuilder builder = from(error);
        builder.inDoubt = false;
        builder.description = describe(error, false) + details;
        Advice.behind(error)
                .ifPresent(advice -> builder.nextStep(advice.withDoubt(false).text(Advice.Caller.PRODUCER)));
        return builder.build();
    }

    /** {@return the error of an init with the action {@code RETRY_CALL}} Its caller replaces the client itself. */
    public static TxnError repeatable(TxnError error) {
        ErrorBuilder builder = from(error);
        builder.action = Action.RETRY_CALL;
        Advice advice = new Advice(error.operation(), error.cause(), builder.action, false, false);
        return builder.nextStep(advice.text(Advice.Caller.PRODUCER)).build();
    }

    private static String describe(TxnError error, boolean inDoubt) {
        return ErrorText.description(error.operation(), error.cause(), error.category(), error.action(), inDoubt);
    }

    /** Replaces the cause. */
    public ErrorBuilder cause(Throwable cause) {
        this.cause = cause;
        return this;
    }

    /** Replaces the exceptions of the partitions. */
    public ErrorBuilder partitions(Map<TopicPartition, Throwable> partitions) {
        this.partitions = partitions;
        return this;
    }

    /** Sets whether the transaction may have been committed. Only for an error that is not in doubt yet. */
    public ErrorBuilder inDoubt(boolean inDoubt) {
        this.inDoubt = inDoubt;
        return inDoubt ? detail(ErrorText.DOUBT) : this;
    }

    /** Adds sentences at the end of the description. */
    public ErrorBuilder detail(String detail) {
        description = ErrorText.withDetail(description, detail);
        return this;
    }

    /**
     * Lets the description name this call in place of the operation. The description must be that of the classifier.
     */
    public ErrorBuilder callName(String name) {
        description =
                name + description.substring(original.operation().toString().length());
        return this;
    }

    /** Replaces the next step. */
    public ErrorBuilder nextStep(String nextStep) {
        this.nextStep = nextStep;
        return this;
    }

    /** {@return the changed error} */
    public TxnError build() {
        TxnError error = new TxnError(
                original.operation(),
                original.category(),
                action,
                cause,
                partitions,
                inDoubt,
                original.recordLevel(),
                description,
                nextStep);
        ErrorLink link = ErrorLink.of(original);
        return link == null ? error : link.attachTo(error);
    }
}
