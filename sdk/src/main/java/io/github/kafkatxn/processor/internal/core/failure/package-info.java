/**
 * Values that describe failures, such as the reasons for which a processor stops. They know nothing of the state of a
 * lane. Like the core, this package has no thread, lock, clock, client or logger.
 */
@NullMarked
package io.github.kafkatxn.processor.internal.core.failure;

import org.jspecify.annotations.NullMarked;
