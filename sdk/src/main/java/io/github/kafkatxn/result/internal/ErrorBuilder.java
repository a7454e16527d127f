package io.github.kafkatxn.result.internal;

import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.ErrorCategory;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.internal.Wording.Summary;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** Builds an error, or a copy with other facts, and writes its texts from those facts. Not thread-safe. */
public final class ErrorBuilder {
    private final Operation operation;
    private final ErrorCategory category;
    private Action action;
    private Throwable cause;
    private Map<TopicPartition, Throwable> partitions = Map.of();
    private boolean inDoubt;
    private boolean recordLevel;

    private String call;
    private Throwable decisive;
    private Summary summary;
    private final List<String> details = new ArrayList<>();
    private Function<Advice, String> step = Advice::usual;
    private Reader reader = Reader.ANY_INPUT;
    private @Nullable ErrorLink link;

    private ErrorBuilder(Operation operation, ErrorCategory category, Action action, Throwable cause) {
        this.operation = operation;
        this.category = category;
        this.action = action;
        this.cause = cause;
        this.call = operation.toString();
        this.decisive = cause;
        this.summary = (name, doubt) -> ErrorText.description(name, operation, cause, category, action, doubt);
    }

    /** {@return a builder for an error that describes its cause, and has the usual step for its action} */
    public static ErrorBuilder of(Operation operation, ErrorCategory category, Action action, Throwable cause) {
        return new ErrorBuilder(operation, category, action, cause);
    }

    /** {@return a builder with the facts of an error} */
    public static ErrorBuilder from(TxnError error) {
        ErrorBuilder builder = of(error.operation(), error.category(), error.action(), error.cause());
        builder.partitions = error.partitions();
        builder.inDoubt = error.inDoubt();
        builder.recordLevel = error.recordLevel();
        Wording wording = Wording.of(error);
        builder.call = wording.call();
        builder.decisive = wording.decisive();
        builder.summary = wording.summary();
        builder.details.addAll(wording.details());
        builder.step = wording.step();
        builder.reader = wording.reader();
        builder.link = wording.link();
        return builder;
    }

    /** {@return a copy of an error with more sentences at the end of its description} */
    public static TxnError withDetail(TxnError error, String detail) {
        return from(error).detail(detail).build();
    }

    /** {@return a copy of an error with the next step for this reader} An error with a fixed step keeps it. */
    public static TxnError forReader(TxnError error, Reader reader) {
        ErrorBuilder builder = from(error);
        builder.reader = reader;
        return builder.build();
    }

    /** {@return an error that is no longer in doubt, because the transaction was not committed} */
    public static TxnError notCommitted(TxnError error) {
        return error.inDoubt() ? from(error).inDoubt(false).build() : error;
    }

    /** {@return the error of an init with the action {@code RETRY_CALL}} Its caller replaces the client itself. */
    public static TxnError repeatable(TxnError error) {
        return from(error).action(Action.RETRY_CALL).nextStep(Advice::usual).build();
    }

    public ErrorBuilder action(Action action) {
        this.action = action;
        return this;
    }

    /** Replaces the cause. The texts still follow the exception that has decided the action. */
    public ErrorBuilder cause(Throwable cause) {
        this.cause = cause;
        return this;
    }

    /** Replaces the exceptions of the partitions. */
    public ErrorBuilder partitions(Map<TopicPartition, Throwable> partitions) {
        this.partitions = partitions;
        return this;
    }

    /** Sets whether the transaction may have been committed. */
    public ErrorBuilder inDoubt(boolean inDoubt) {
        this.inDoubt = inDoubt;
        return this;
    }

    public ErrorBuilder recordLevel(boolean recordLevel) {
        this.recordLevel = recordLevel;
        return this;
    }

    /** Lets the texts name this call in place of the operation. */
    public ErrorBuilder callName(String name) {
        call = name;
        return this;
    }

    /** Replaces the whole description with a text that the name of the call begins, such as "refused: ...". */
    public ErrorBuilder problem(String problem) {
        return description(name -> name + " " + problem);
    }

    /** Replaces the whole description. */
    public ErrorBuilder description(String text) {
        return description(_ -> text);
    }

    private ErrorBuilder description(Function<String, String> ofCall) {
        summary = (name, doubt) -> ErrorText.withDoubt(ofCall.apply(name), doubt);
        details.clear();
        return this;
    }

    /** Adds sentences at the end of the description. */
    public ErrorBuilder detail(String detail) {
        details.add(detail);
        return this;
    }

    /** Replaces the next step with one that is right for each reader. */
    public ErrorBuilder nextStep(String nextStep) {
        return nextStep(_ -> nextStep);
    }

    /** Replaces the next step with one that depends on the reader. */
    public ErrorBuilder nextStep(Function<Advice, String> nextStep) {
        step = nextStep;
        return this;
    }

    ErrorBuilder link(ErrorLink link) {
        this.link = link;
        return this;
    }

    public TxnError build() {
        String description = summary.text(call, inDoubt);
        for (String detail : details) {
            description = ErrorText.withDetail(description, detail);
        }
        String nextStep =
                step.apply(new Advice(operation, call, decisive, cause, action, inDoubt, recordLevel, reader));
        TxnError error = new TxnError(
                operation, category, action, cause, partitions, inDoubt, recordLevel, description, nextStep);
        return new Wording(call, decisive, summary, List.copyOf(details), step, reader, link).attachTo(error);
    }
}
