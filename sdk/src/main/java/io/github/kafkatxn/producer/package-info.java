/**
 * Writes records in Kafka transactions. The calls return results that say what to do after a failure, instead of
 * throwing exceptions.
 *
 * <pre>{@code
 * try (var pool = TransactionPool.start(settings, 4, StringSerializer::new, StringSerializer::new)) {
 *     BatchResult result = pool.run(Duration.ofSeconds(5), batch -> {
 *         batch.send(new ProducerRecord<>("debits", "ada", "100"));
 *         batch.send(new ProducerRecord<>("credits", "bob", "100"));
 *     });
 *     System.out.println(result); // committed, not committed, or in doubt
 * }
 * }</pre>
 *
 * <p>To write from many threads, start at {@link io.github.kafkatxn.producer.TransactionPool}. To control each
 * transaction, and to add offsets or share acknowledgements, start at
 * {@link io.github.kafkatxn.producer.TransactionalProducer}. Both take
 * {@link io.github.kafkatxn.producer.ProducerSettings}. After a failed transaction,
 * {@link io.github.kafkatxn.producer.Consumers#rewind} seeks your consumer back. For a loop that recovers by itself,
 * see the package {@code io.github.kafkatxn.loop}.
 */
@NullMarked
package io.github.kafkatxn.producer;

import org.jspecify.annotations.NullMarked;
