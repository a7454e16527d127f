package io.github.kafkatxn.result.internal;

import io.github.kafkatxn.result.TxnError;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Connects an error with the producer that has returned it. The producer learns whether the application has read the
 * error, and {@code Consumers.rewind} finds the commits of that producer. Each copy of the error keeps its link.
 * Thread-safe.
 */
public final class ErrorLink {
    private static volatile @Nullable Accessor accessor;

    private final Object source;
    private volatile boolean read;

    /** Reaches the package-private members of an error. */
    public interface Accessor {
        @Nullable
        ErrorLink link(TxnError error);

        TxnError withLink(TxnError error, ErrorLink link);
    }

    /** @param source the part of the producer that the receiver of the error needs */
    public ErrorLink(Object source) {
        this.source = source;
    }

    /** The class of the errors calls this when it is initialised, and so before any error exists. */
    public static void register(Accessor ofErrors) {
        accessor = ofErrors;
    }

    /** {@return the link of an error; null unless a producer of the application has returned it} */
    public static @Nullable ErrorLink of(TxnError error) {
        return Objects.requireNonNull(accessor).link(error);
    }

    /** {@return a copy of the error with this link} */
    public TxnError attachTo(TxnError error) {
        return Objects.requireNonNull(accessor).withLink(error, this);
    }

    public Object source() {
        return source;
    }

    public void markRead() {
        read = true;
    }

    public boolean isRead() {
        return read;
    }
}
