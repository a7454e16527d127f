/** Creates and closes the serdes of topics, for the processors and the outbox. Not part of the API. */
@NullMarked
package io.github.kafkatxn.internal.serde;

import org.jspecify.annotations.NullMarked;
