package io.github.kafkatxn.spring;

import io.github.kafkatxn.processor.ProcessorBuilder;

/** A bean that changes the settings of all processors. Several customizers apply in the order of {@code @Order}. */
@FunctionalInterface
public interface ProcessorCustomizer {

    /**
     * Changes the settings of one processor. The starter calls this method at each start. It also calls it if you call
     * {@link ManagedProcessor#preflight()} before the first start.
     *
     * @param name the name of the {@link ProcessorDefinition} bean
     * @param processor has the settings of the definition and of the properties; do not call {@code build()}
     */
    void customize(String name, ProcessorBuilder<?> processor);
}
