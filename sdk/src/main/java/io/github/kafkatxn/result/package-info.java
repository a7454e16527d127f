/**
 * The results of a producer's calls. A failed call does not throw an exception whose meaning you must guess. It returns
 * an error with a category of KIP-1050, and with the action that your code must take next.
 *
 * <pre>{@code
 * // After a commit without a response, an abort is not allowed. repeat() commits again.
 * TxnResult<TransactionStats> result = TxnResult.repeat(transaction::commit, () -> running);
 * result.error().ifPresent(error -> log.warn("{}: {}", error.action(), error.message()));
 * }</pre>
 *
 * <p>A {@link io.github.kafkatxn.result.TxnResult} has a value or a {@link io.github.kafkatxn.result.TxnError}, and
 * {@link io.github.kafkatxn.result.Action} describes each next step. A pool returns a
 * {@link io.github.kafkatxn.result.BatchResult}.
 */
@NullMarked
package io.github.kafkatxn.result;

import org.jspecify.annotations.NullMarked;
