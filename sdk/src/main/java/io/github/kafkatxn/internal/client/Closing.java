package io.github.kafkatxn.internal.client;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Closes clients and plugins where a failure must not prevent the next step. */
public final class Closing {
    private static final Logger LOG = LoggerFactory.getLogger(Closing.class);

    private Closing() {}

    /** Closes the resource, if there is one. Only logs a failure, also an {@link Error} of a plugin. */
    public static void quietly(@Nullable AutoCloseable resource, String name) {
        if (resource == null) {
            return;
        }
        try {
            resource.close();
        } catch (Throwable e) {
            LOG.warn("Could not close the {}", name, e);
        }
    }
}
