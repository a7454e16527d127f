/** Hooks, traces and copied headers on the reference cluster. */
@NullMarked
package io.github.kafkatxn.contract.tracing;

import org.jspecify.annotations.NullMarked;
