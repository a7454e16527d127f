package io.github.kafkatxn.processor.internal;

import io.github.kafkatxn.processor.internal.settings.Settings;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Gives the Spring Boot starter the settings of a processor, which are no public API. Thread-safe. */
public final class ProcessorAccess {
    private static volatile @Nullable Function<Object, Settings> accessor;

    private ProcessorAccess() {}

    /** The class of the processors calls this when it is initialised, and so before any processor exists. */
    public static void register(Function<Object, Settings> ofProcessors) {
        accessor = ofProcessors;
    }

    /** Takes a {@code Processor}. The engine must not depend on that class, which calls it. */
    public static Settings settings(Object processor) {
        return Objects.requireNonNull(accessor).apply(processor);
    }
}
