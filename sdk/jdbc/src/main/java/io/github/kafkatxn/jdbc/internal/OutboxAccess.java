package io.github.kafkatxn.jdbc.internal;

import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Lets the Spring Boot starter set the failure of an outbox, which is no public API. Thread-safe. */
public final class OutboxAccess {
    private static volatile @Nullable BiConsumer<Object, Throwable> accessor;

    private OutboxAccess() {}

    /** The class of the outboxes calls this when it is initialised, and so before any outbox exists. */
    public static void register(BiConsumer<Object, Throwable> ofOutboxes) {
        accessor = ofOutboxes;
    }

    /** Takes an {@code Outbox}. This package must not depend on that class, which calls it. */
    public static void reportMissingRecord(Object outbox, Throwable failure) {
        Objects.requireNonNull(accessor).accept(outbox, failure);
    }
}
