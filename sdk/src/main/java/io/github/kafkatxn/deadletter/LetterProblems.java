package io.github.kafkatxn.deadletter;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The records that a call could not read or send. The call has left them as they were, and has continued.
 *
 * @param count the number of these records
 * @param first at most 100 of them: the first ones of each kind of problem, in the order of the call
 */
public record LetterProblems(long count, List<Problem> first) {

    /**
     * Copies the list.
     *
     * @param count the number of records with a problem
     * @param first the first of them
     */
    public LetterProblems {
        first = List.copyOf(first);
    }

    /**
     * One record with a problem.
     *
     * @param topic the dead-letter topic or the state topic
     * @param partition the partition of the record
     * @param offset its offset
     * @param id selects the record in {@link LetterFilter#of}; null for a record in the state topic
     * @param reason what is wrong. It does not quote the key or the value
     */
    public record Problem(
            String topic,
            int partition,
            long offset,
            @Nullable String id,
            String reason) {}
}
