/**
 * A consume-transform-produce loop on the application's own thread. The loop owns the consumer and the producer,
 * returns each failure as a typed result, and recovers from it.
 *
 * <pre>{@code
 * try (var loop = RecordLoop.builder(settings)
 *         .on(ORDERS, (order, outputs) -> outputs.send(PAYMENTS, order.key(), toPayment(order.value())))
 *         .deadLetterTopic("orders-dead")
 *         .maxDeadLettersInARow(10)
 *         .consume("payment-service")) {
 *     while (running) {
 *         loop.transact(Duration.ofSeconds(1)).error().ifPresent(error -> log.warn(error.message()));
 *     }
 * }
 * }</pre>
 *
 * <p>Start at {@link io.github.kafkatxn.loop.RecordLoop}. For code that needs lists of records, and for share groups,
 * see {@link io.github.kafkatxn.loop.TransactionalLoop}.
 */
@NullMarked
package io.github.kafkatxn.loop;

import org.jspecify.annotations.NullMarked;
