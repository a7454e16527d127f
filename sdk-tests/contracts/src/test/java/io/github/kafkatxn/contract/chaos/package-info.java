/** Failures of real brokers during a transaction. */
@NullMarked
package io.github.kafkatxn.contract.chaos;

import org.jspecify.annotations.NullMarked;
