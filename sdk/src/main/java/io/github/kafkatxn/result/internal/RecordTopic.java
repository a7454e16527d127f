package io.github.kafkatxn.result.internal;

import io.github.kafkatxn.result.TxnError;

/**
 * Names the topic of a failed record in the description of an error, because {@link TxnError} has no such component.
 */
public final class RecordTopic {
    private RecordTopic() {}

    /** {@return a copy of the error whose description ends with the topic of its record} */
    public static TxnError addTo(TxnError error, String topic) {
        return ErrorBuilder.withDetail(error, sentence(topic));
    }

    /** {@return whether the last detail of the error comes from {@link #addTo} with this topic} */
    public static boolean isIn(TxnError error, String topic) {
        return error.description().endsWith(sentence(topic));
    }

    private static String sentence(String topic) {
        return "The record belongs to the topic " + topic + ".";
    }
}
