package io.github.kafkatxn.result.internal;

import io.github.kafkatxn.result.TxnError;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The hidden facts of an error. {@link ErrorBuilder} writes both texts from them for each copy, so no code has to read
 * a text in order to change it.
 *
 * @param call the name of the call that the application has made
 * @param decisive the exception that has decided the action. After a failed abort, the error has another cause
 * @param summary writes the start of the description
 * @param details further sentences of the description
 * @param step writes the next step
 * @param reader who receives the error
 * @param link null unless a producer of the application has returned the error
 */
public record Wording(
        String call,
        Throwable decisive,
        Summary summary,
        List<String> details,
        Function<Advice, String> step,
        Reader reader,
        @Nullable ErrorLink link) {
    private static volatile @Nullable Accessor accessor;

    /** Says what has failed. */
    public interface Summary {
        String text(String call, boolean inDoubt);
    }

    /** Reaches the private members of an error. */
    public interface Accessor {
        @Nullable
        Wording of(TxnError error);

        TxnError with(TxnError error, Wording wording);
    }

    /** The class of the errors calls this when it is initialised, and so before any error exists. */
    public static void register(Accessor ofErrors) {
        accessor = ofErrors;
    }

    /** {@return the facts of an error} An error that was created from its texts keeps them. */
    static Wording of(TxnError error) {
        Wording known = Objects.requireNonNull(accessor).of(error);
        return known != null
                ? known
                : new Wording(
                        error.operation().toString(),
                        error.cause(),
                        (_, inDoubt) -> ErrorText.withDoubt(error.description(), inDoubt && !error.inDoubt()),
                        List.of(),
                        _ -> error.nextStep(),
                        Reader.ANY_INPUT,
                        null);
    }

    /** {@return a copy of the error that keeps these facts} */
    TxnError attachTo(TxnError error) {
        return Objects.requireNonNull(accessor).with(error, this);
    }
}
