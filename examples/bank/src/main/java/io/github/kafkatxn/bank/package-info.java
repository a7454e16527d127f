/**
 * A bank with accounts in PostgreSQL. Copy {@link io.github.kafkatxn.bank.Bank} and {@code BookedIds}; the other
 * classes cause faults and check the result.
 */
@NullMarked
package io.github.kafkatxn.bank;

import org.jspecify.annotations.NullMarked;
