/**
 * Processors: read records, transform them and write the outputs, exactly once. Start at
 * {@link io.github.kafkatxn.processor.ExactlyOnceProcessor}.
 *
 * <p>The documentation of the package {@code io.github.kafkatxn.processor.internal} describes the engine.
 */
@NullMarked
package io.github.kafkatxn.processor;

import org.jspecify.annotations.NullMarked;
