package io.github.kafkatxn.processor.internal.shell;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The one logger of the engine. Applications configure it by its name. */
public final class ProcessorLog {
    public static final Logger LOGGER = LoggerFactory.getLogger("io.github.kafkatxn.processor.Processor");

    private ProcessorLog() {}
}
