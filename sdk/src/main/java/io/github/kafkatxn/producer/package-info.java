/**
 * Writes records in Kafka transactions. The calls return results that say what to do after a failure, instead of
 * throwing exceptions.
 *
 * <pre>{@code
 * try (var producer = TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new)) {
 *     TxnResult.repeat(producer::init, () -> true).orElseThrow();
 *     var transaction = producer.beginTransaction().orElseThrow();
 *     transaction.send(new ProducerRecord<>("debits", "ada", "100"));
 *     transaction.send(new ProducerRecord<>("credits", "bob", "100"));
 *     var result = TxnResult.repeat(transaction::commit, () -> true);
 *     String outcome = result.fold(stats -> "committed", error -> error.action() + ": " + error.message());
 * }
 * }</pre>
 *
 * <p>Start at {@link io.github.kafkatxn.producer.TransactionalProducer}. Its transactions also take share
 * acknowledgements. {@link io.github.kafkatxn.producer.Transaction#poll} reads a consumer, adds the offsets, and
 * returns the records of a failed transaction again. To write from many threads, take a
 * {@link io.github.kafkatxn.producer.TransactionPool}. Both take {@link io.github.kafkatxn.producer.ProducerSettings}.
 * For a loop that recovers by itself, see the package {@code io.github.kafkatxn.loop}.
 */
@NullMarked
package io.github.kafkatxn.producer;

import org.jspecify.annotations.NullMarked;
