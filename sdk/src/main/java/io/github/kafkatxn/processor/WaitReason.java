package io.github.kafkatxn.processor;

/**
 * Why a partition does not advance. Later versions can add reasons.
 *
 * <p>A loop has only the reasons {@link #RETRY}, {@link #OUTAGE}, {@link #TOO_MANY_DEAD_LETTERS},
 * {@link #SLOW_TRANSFORM}, {@link #COMMIT}, {@link #OPEN_TRANSACTION} and {@link #PAUSED}.
 */
public enum WaitReason {
    /**
     * An attempt of the record has failed, and the processor tries it again.
     *
     * <p>Wait for the next attempt.
     */
    RETRY,
    /**
     * Another system is unavailable, or has asked the whole processor to wait.
     *
     * <p>Repair the system that the failure names. If that system is healthy, the record may be the cause; see "Records
     * that look like an outage" in {@code reference/failures.md}.
     */
    OUTAGE,
    /**
     * The record has used its attempts, but its topic has reached {@link ProcessorBuilder#maxDeadLettersInARow}.
     *
     * <p>Every record fails. Deploy a correct version, or throw a {@link RejectedRecordException} for the bad records.
     */
    TOO_MANY_DEAD_LETTERS,
    /**
     * The transform for the record has not returned yet.
     *
     * <p>Read the stack trace that the processor logs, by default after a minute; for a loop, take a thread dump. Give
     * that call a timeout.
     */
    SLOW_TRANSFORM,
    /**
     * The record is in a {@linkplain ProcessorBuilder#retryTopic retry topic}, and its delay has not ended. Or it names
     * an input topic that this instance does not read, and waits for the end of a deployment. If no instance that reads
     * that topic has taken over 15 minutes after the delay has ended, the record becomes a dead letter. A processor
     * that reads the topic can replay it.
     */
    NOT_DUE,
    /**
     * Other records occupy the threads or the memory of the lane.
     *
     * <p>Look at the other partitions.
     */
    OTHER_RECORDS,
    /**
     * The record has its outputs, but the brokers have not committed them yet.
     *
     * <p>Check the brokers and their quotas. Slow brokers need longer timeouts; see "Slow brokers" in
     * {@code reference/settings.md}.
     */
    COMMIT,
    /**
     * The processor, or {@linkplain ExactlyOnceProcessor#pause(String) this topic}, is paused.
     *
     * <p>Call {@link Processor#resume()}, or {@link ExactlyOnceProcessor#resume(String)} after a pause of one topic.
     */
    PAUSED,
    /**
     * Another producer has an open transaction in the input partition, so the processor cannot read later records. Or
     * an open transaction contains the group's offset of the partition, so the partition has no position yet.
     *
     * <p>Wait for the timeout of that transaction, or follow "End an open transaction" in {@code troubleshooting.md}.
     */
    OPEN_TRANSACTION,

    /**
     * The processor has reached its {@linkplain ProcessorBuilder#rateLimit rate limit}. The partition may still
     * advance, but later records wait for their turn.
     *
     * <p>Raise the limit with {@link Processor#setRateLimit} if the other system allows that.
     */
    RATE_LIMIT,

    /**
     * The topic matches a {@linkplain Topic#matching pattern}, and the principal may describe it, but not read it. The
     * partition continues about 5 s after the principal has received the ACL Read. If the principal may read no input
     * topic at all, the processor stops.
     */
    NOT_AUTHORIZED,

    /**
     * The topic matches a {@linkplain Topic#matching pattern}, but the record is a replay, a retry, a dead letter or
     * the state of dead letters. {@link ExactlyOnceProcessor#deadLetter} releases the partition.
     *
     * <p>If another group has written it, the processor also reads its original. Call {@link Topic#skipMovedRecords()}
     * or {@link Topic#withMovedRecords()} on the pattern.
     *
     * <p>If this group has written it, one cause is that you have renamed or removed a dead-letter, retry, replay or
     * state topic in the processor's settings, and the pattern matches the old name. Exclude the old topic from the
     * pattern, or delete it.
     *
     * <p>Another cause is that a replay was given this input topic as its replay topic by mistake. The replayed record
     * may come from another input topic, so the processor does not pass it to the transform. Call {@code deadLetter}
     * for that offset. The dead letter keeps the record, but cannot be replayed.
     *
     * <p>Only a pattern recognises such a misplaced replay. If the processor reads the topic by name, the transform of
     * that topic receives the record.
     */
    MISPLACED_RECORD,

    /**
     * The record is a retry or a replay of a {@linkplain ProcessorBuilder#formerGroups former group}, which may still
     * process it.
     *
     * <p>Stop that group. If it has stopped, allow Describe for it, so that the processor can see that.
     */
    FORMER_GROUP,

    /**
     * A share group has reached more aborted records than fit into the window of the broker, which then delivers no
     * further record of the partition. This wait does not end by itself. Its failure names the offsets and the remedy.
     */
    ABORTED_RECORDS
}
