/** The workers: they call the serdes, the transforms and the database, and report the results to the core. */
@NullMarked
package io.github.kafkatxn.processor.internal.transform;

import org.jspecify.annotations.NullMarked;
