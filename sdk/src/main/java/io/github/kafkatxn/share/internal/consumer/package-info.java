/**
 * The share consumer of a loop, of a processor, and inside a {@code TransactionalShareConsumer}. Start at
 * {@code ShareConsumerEngine}. Not part of the public API.
 */
@NullMarked
package io.github.kafkatxn.share.internal.consumer;

import org.jspecify.annotations.NullMarked;
