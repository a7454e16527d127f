package io.github.kafkatxn.processor;

import java.time.Duration;

/** A transform took too long. Unlike the timeout of a call to another system, this counts as a failed attempt. */
final class TransformTimeoutException extends Exception {
    private static final long serialVersionUID = 1L;

    TransformTimeoutException(Duration timeout) {
        super("the transform took longer than transformTimeout=" + timeout);
    }
}
