package io.github.kafkatxn.internal.config;

import java.util.regex.Pattern;

/** Quotes the names in the shell commands of messages. A group id can have any character. */
public final class ShellWord {
    private static final Pattern PLAIN = Pattern.compile("[\\w.:/@%+,-]+");

    private ShellWord() {}

    /** {@return what a POSIX shell passes on as exactly this text} */
    public static String of(String text) {
        return PLAIN.matcher(text).matches() ? text : "'" + text.replace("'", "'\\''") + "'";
    }
}
