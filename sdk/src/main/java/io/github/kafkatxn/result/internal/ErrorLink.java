package io.github.kafkatxn.result.internal;

import io.github.kafkatxn.result.TxnError;
import org.jspecify.annotations.Nullable;

/**
 * Connects an error with the producer that has returned it. The producer learns whether the application has read the
 * error, and {@code Consumers.rewind} finds the commits of that producer. Each copy of the error keeps its link.
 * Thread-safe.
 */
public final class ErrorLink {
    private final Object source;
    private volatile boolean read;

    /** @param source the part of the producer that the receiver of the error needs */
    public ErrorLink(Object source) {
        this.source = source;
    }

    /** {@return the link of an error; null unless a producer of the application has returned it} */
    public static @Nullable ErrorLink of(TxnError error) {
        return Wording.of(error).link();
    }

    /** {@return a copy of the error with this link} */
    public TxnError attachTo(TxnError error) {
        return ErrorBuilder.from(error).link(this).build();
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
