package io.github.kafkatxn.processor.internal.core;

/** How far the stop of a lane has come. A lane never returns to an earlier phase. */
public enum Phase {
    RUNNING,

    /** The lane stops, but a member of a share group still starts the transforms of its acquired records. */
    FINISHING,
    /** No transform starts. The producers commit the finished ones without delay. */
    STOPPING,
    /** No further transaction may begin its commit. The commit threads end. */
    NO_COMMITS,
    /** The lane has stopped. The worker threads end now; the commit threads end from {@link #NO_COMMITS} on. */
    CLOSED
}
