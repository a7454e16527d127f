/**
 * Reads from a share group (KIP-932), and commits the acknowledgements in a producer's transaction (KIP-1289). The
 * outputs of a record and its acknowledgement then take effect together, or not at all.
 *
 * <pre>{@code
 * var consumer = TransactionalShareConsumer.createStrict(properties, keys, values).orElseThrow();
 * consumer.subscribe(List.of("jobs"));
 * var jobs = consumer.poll(Duration.ofMillis(100));
 * try (var transaction = producer.beginTransaction().orElseThrow()) {
 *     jobs.forEach(job -> transaction.send(new ProducerRecord<>("results", job.key(), work(job.value()))));
 *     jobs.forEach(job -> consumer.acknowledge(job, AcknowledgeType.ACCEPT));
 *     var taken = consumer.acknowledgementsForTransaction().orElseThrow();
 *     transaction.sendShareAcknowledgementsToTransaction(taken, consumer.shareGroupMetadata().orElseThrow());
 *     TxnResult.repeat(transaction::commit, () -> running).error().ifPresent(error -> {
 *         consumer.takeBack(taken);
 *         // Follow error.action(). Then release the jobs if error.locksLost(), and otherwise process them again.
 *     });
 * }
 * }</pre>
 *
 * <p>Start at {@link io.github.kafkatxn.share.TransactionalShareConsumer}. KIP-1289 is a draft that no released broker
 * has; on released brokers, use a {@link io.github.kafkatxn.processor.ShareProcessor}.
 */
@NullMarked
package io.github.kafkatxn.share;

import org.jspecify.annotations.NullMarked;
