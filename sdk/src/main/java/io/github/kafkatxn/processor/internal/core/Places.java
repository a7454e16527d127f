package io.github.kafkatxn.processor.internal.core;

import io.github.kafkatxn.processor.internal.core.failure.Fate;
import io.github.kafkatxn.processor.internal.core.failure.Verdict;
import java.util.List;

/**
 * The way of a record that gets no further attempt now: the retry topics in their order, and then the dead-letter
 * topic. It has no state, so any thread can ask.
 */
public record Places(List<String> retryTopics) {
    /** {@return the next place of a record} It is after the topic of the record, and after one that was too small. */
    public Fate.Failed next(BufferedRecord record, History history, Verdict.GiveUp verdict) {
        Fate.Retry tooLarge = history.tooLargeMove();
        int next = retryTopics.indexOf(tooLarge == null ? record.queue.partition.topic() : tooLarge.topic()) + 1;
        return verdict.reason() == Verdict.GiveUp.Reason.ATTEMPTS && next < retryTopics.size()
                ? new Fate.Retry(retryTopics.get(next), verdict.failedAttempts(), verdict.cause(), false)
                : new Fate.DeadLetter(verdict.failedAttempts(), verdict.cause());
    }
}
