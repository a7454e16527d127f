/**
 * A consume-transform-produce loop on the application's own thread. The loop owns the consumer and the producer,
 * returns each failure as a typed result, and recovers from it.
 *
 * <pre>{@code
 * try (var loop = TransactionalLoop.builder(settings, StringSerializer::new, StringSerializer::new)
 *         .consume("payments", List.of("orders"), StringDeserializer::new, StringDeserializer::new)) {
 *     while (running) {
 *         TxnResult<Committed> result = loop.transact(Duration.ofSeconds(1), (orders, outputs) ->
 *                 orders.forEach(order -> outputs.send(toPayment(order))));
 *         result.error().ifPresent(error -> log.warn(error.message()));
 *     }
 * }
 * }</pre>
 *
 * <p>Start at {@link io.github.kafkatxn.loop.TransactionalLoop}.
 */
@NullMarked
package io.github.kafkatxn.loop;

import org.jspecify.annotations.NullMarked;
