package io.github.kafkatxn.internal.failure;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads the chain of an exception's causes. */
public final class Causes {
    /** The causes of an exception can form a cycle. */
    private static final int MAX_DEPTH = 20;

    private static final Pattern STACK_FRAMES = Pattern.compile("(?s)\\R\\tat .*");

    private Causes() {}

    /** {@return the message of an exception, without the stack trace that a failed login has in it} */
    public static String message(Throwable thrown) {
        return withoutStackTrace(Objects.requireNonNullElse(thrown.getMessage(), ""));
    }

    private static String withoutStackTrace(String text) {
        return STACK_FRAMES.matcher(text).replaceFirst("").strip();
    }

    /** {@return the exception, followed by its causes} */
    public static Stream<Throwable> of(Throwable thrown) {
        return Stream.iterate(thrown, Objects::nonNull, Throwable::getCause).limit(MAX_DEPTH);
    }

    /** {@return the exception or the first of its causes that matches, or null} */
    public static @Nullable Throwable find(Throwable thrown, Predicate<Throwable> predicate) {
        return of(thrown).filter(predicate).findFirst().orElse(null);
    }

    /** {@return a text about an exception, followed by the root cause unless the text already contains its message} */
    @SuppressWarnings("ReferenceEquality") // It must be the same object.
    public static String withRoot(String text, Throwable thrown) {
        Throwable root = of(thrown).reduce(thrown, (_, inner) -> inner);
        return root == thrown || text.contains(Objects.requireNonNullElse(root.getMessage(), root.toString()))
                ? text
                : text + "; root cause: " + root;
    }

    /**
     * {@return the causes of an exception whose class or message a text does not contain yet} If a client cannot be
     * created, a cause in the middle of the chain names the file or the password.
     */
    public static List<Throwable> missingFrom(CharSequence text, Throwable thrown) {
        String known = text.toString();
        List<Throwable> missing = new ArrayList<>();
        for (Throwable cause : of(thrown).skip(1).toList()) {
            String message = message(cause);
            if (!known.contains(cause.getClass().getSimpleName()) || !known.contains(message)) {
                missing.add(cause);
                known += cause;
            }
        }
        return missing;
    }

    /** {@return a text about an exception, followed by all causes that it does not contain yet} */
    public static String withAll(String text, Throwable thrown) {
        return missingFrom(text, thrown).stream()
                .map(cause -> "; caused by " + withoutStackTrace(cause.toString()))
                .collect(Collectors.joining("", withoutStackTrace(text), ""));
    }

    /** {@return the class of each stack frame, beginning with the one that has created the exception} */
    public static Stream<String> callers(Throwable exception) {
        return Stream.of(exception.getStackTrace()).map(StackTraceElement::getClassName);
    }

    /** {@return whether the exception has one of these classes, or a subclass} For libraries that may be absent. */
    public static boolean isInstance(Throwable exception, Set<String> classNames) {
        return Stream.<Class<?>>iterate(exception.getClass(), Objects::nonNull, Class::getSuperclass)
                .anyMatch(type -> classNames.contains(type.getName()));
    }
}
