package io.github.kafkatxn.processor.internal.shell;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The loggers of the engine. Applications configure them by their names. */
public final class ProcessorLog {
    public static final Logger LOGGER = LoggerFactory.getLogger("io.github.kafkatxn.processor.Processor");

    /** For the parts that run in a loop too. */
    static final Logger OF_LOOP = LoggerFactory.getLogger("io.github.kafkatxn.loop.TransactionalLoop");

    private ProcessorLog() {}

    /** Does not use the fluent API of SLF4J 2, because an application may have version 1.7. */
    public static void warnOrDebug(boolean warn, String message, Object... arguments) {
        warnOrDebug(LOGGER, warn, message, arguments);
    }

    static void warnOrDebug(Logger log, boolean warn, String message, Object... arguments) {
        if (warn) {
            log.warn(message, arguments);
        } else {
            log.debug(message, arguments);
        }
    }
}
