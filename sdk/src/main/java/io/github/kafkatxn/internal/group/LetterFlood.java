package io.github.kafkatxn.internal.group;

/** Keeps a broken deployment without {@code maxDeadLettersInARow} from filling the log. */
public final class LetterFlood {
    /** Without a limit, more than this many dead letters in a row are a flood. */
    public static final int FLOOD = 50;

    private LetterFlood() {}

    /** {@return the line for the log when a flood begins} */
    public static String describe(String topic, String writer) {
        return "more than " + FLOOD + " records of the topic " + topic
                + " in a row have become dead letters, so the cause is probably not the records. Until a record succeeds, "
                + writer + " logs further dead letters only at the level DEBUG. To make such records wait,"
                + " set maxDeadLettersInARow";
    }
}
