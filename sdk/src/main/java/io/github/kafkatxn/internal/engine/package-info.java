/**
 * The tools and exceptions that loops and processors share, and that the producer does not need. Not part of the public
 * API. Their shared decisions, which have no client or clock, are in {@code internal.group}.
 */
@NullMarked
package io.github.kafkatxn.internal.engine;

import org.jspecify.annotations.NullMarked;
