package io.github.kafkatxn.processor;

import java.time.Duration;

/**
 * A transform took longer than {@link ProcessorBuilder#transformTimeout}. Unlike the timeout of a call to another
 * system, this counts as a failed attempt. Listeners and dead letters report it as the cause.
 */
public final class TransformTimeoutException extends Exception {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param timeout the time that the transform has exceeded
     */
    public TransformTimeoutException(Duration timeout) {
        super("the transform took longer than transformTimeout=" + timeout);
    }
}
