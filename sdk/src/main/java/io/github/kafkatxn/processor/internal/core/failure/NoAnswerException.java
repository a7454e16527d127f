package io.github.kafkatxn.processor.internal.core.failure;

/** No broker has described an output topic. The record waits and is tried again. */
public final class NoAnswerException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public NoAnswerException(String topic, Throwable cause) {
        super("No broker has described the output topic " + topic, cause);
    }
}
