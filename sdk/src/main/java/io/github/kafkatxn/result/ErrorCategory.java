package io.github.kafkatxn.result;

/**
 * The category of a failure (KIP-1050).
 *
 * <p>Use the {@link Action} to decide what to do next. The category is not enough, because a usable and an unusable
 * producer can throw the same exception.
 */
public enum ErrorCategory {
    /** A temporary error of the cluster or the network. */
    RETRIABLE,

    /** A temporary error. It ends after the client has looked up leaders, coordinators or topic ids again. */
    REFRESH_RETRIABLE,

    /** The transaction cannot be committed. */
    ABORTABLE,

    /** The client cannot recover from this error by itself. */
    APPLICATION_RECOVERABLE,

    /** A setting, a permission or a record is wrong. The same call fails again until a person changes it. */
    INVALID_CONFIGURATION
}
