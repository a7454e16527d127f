/**
 * The checks of {@code TransactionalShareConsumer.createStrict}. They refuse a commit in which the acknowledgements and
 * the outputs do not belong together, for example after a careless repeat of an aborted transaction.
 *
 * <p>Each transaction notes its outputs and its end in {@code StrictConsumerFacts}, because it cannot know whether a
 * strict consumer will ask. {@code AcknowledgementHistory} relates the acknowledgements of one consumer to these facts.
 * Not part of the public API.
 */
@NullMarked
package io.github.kafkatxn.share.internal.strict;

import org.jspecify.annotations.NullMarked;
