/**
 * Applications to copy: {@link io.github.kafkatxn.examples.RowsToEvents} reads, transforms and writes records;
 * {@link io.github.kafkatxn.examples.RowWorkers} does the same in a share group;
 * {@link io.github.kafkatxn.examples.Transfers} writes records in a transaction during a web request.
 *
 * <p>{@link io.github.kafkatxn.examples.Main} runs the first two while processes and brokers fail.
 */
@NullMarked
package io.github.kafkatxn.examples;

import org.jspecify.annotations.NullMarked;
