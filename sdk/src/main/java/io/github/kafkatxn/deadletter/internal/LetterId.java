package io.github.kafkatxn.deadletter.internal;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The place of a record in the dead-letter topic. A topic that is created again has another topic id. */
public record LetterId(int partition, long offset, String topicId) {
    private static final Pattern TEXT = Pattern.compile("(0|[1-9]\\d{0,8})-(0|[1-9]\\d{0,17})-([\\w-]{22})");

    /** Reads the result of {@link #toString()}, or throws an {@link IllegalArgumentException}. */
    public static LetterId parse(String text) {
        Matcher parts = TEXT.matcher(text);
        if (!parts.matches()) {
            throw new IllegalArgumentException(
                    "'" + text + "' is not the id of a dead letter. Use an id from the list of the dead letters");
        }
        return new LetterId(Integer.parseInt(parts.group(1)), Long.parseLong(parts.group(2)), parts.group(3));
    }

    @Override
    public String toString() {
        return partition + "-" + offset + "-" + topicId;
    }
}
