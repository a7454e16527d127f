package io.github.kafkatxn.deadletter.internal;

import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Gives the command-line tool the settings of {@code DeadLetters}, for queries that are no public API. Thread-safe. */
public final class LetterAccess {
    private static volatile @Nullable Function<Object, LetterSettings> accessor;

    private LetterAccess() {}

    /** {@code DeadLetters} calls this when it is initialised, and so before any instance exists. */
    public static void register(Function<Object, LetterSettings> ofLetters) {
        accessor = ofLetters;
    }

    /** Takes a {@code DeadLetters}. This package must not depend on that class, which calls it. */
    public static LetterSettings settings(Object letters) {
        return Objects.requireNonNull(accessor).apply(letters);
    }
}
