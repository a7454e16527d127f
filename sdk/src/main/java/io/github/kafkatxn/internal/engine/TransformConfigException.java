package io.github.kafkatxn.internal.engine;

import org.apache.kafka.common.config.ConfigException;

/**
 * The library has found a mistake that would affect every record, such as a {@code commit()} in a transform, so the
 * processor must stop. If the application throws another {@link ConfigException} for a record, that is only a failed
 * attempt.
 */
public final class TransformConfigException extends ConfigException {
    private static final long serialVersionUID = 1L;

    /** @param message names the mistake and the fix */
    public TransformConfigException(String message) {
        super(message);
    }
}
