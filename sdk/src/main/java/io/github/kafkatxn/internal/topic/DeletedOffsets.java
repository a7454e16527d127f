package io.github.kafkatxn.internal.topic;

/** Decides how many offsets the brokers have deleted before a share group has finished them. */
public final class DeletedOffsets {
    /** A group can stop between its last job and the commit marker of that job's sender. */
    private static final int LAST_MARKER = 1;

    private DeletedOffsets() {}

    /**
     * {@return a lower bound} The stored start offset of a share group lags behind its finished jobs, so only a lag
     * above the length of the partition is evidence.
     *
     * @param end must be newer than the lag, so that a new record cannot look like a deleted one
     */
    public static long ofShareGroup(long lag, long logStart, long end) {
        long deleted = lag - (end - logStart);
        return deleted > LAST_MARKER ? deleted : 0;
    }
}
