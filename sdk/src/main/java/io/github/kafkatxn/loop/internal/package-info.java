/**
 * The decisions of a loop in a consumer group. These classes have no clock and no thread, and ask no broker, so
 * {@code LoopSimulationTest} can run them. The package {@code loop} has the clients, and makes the calls. Not part of
 * the public API.
 *
 * <h2>The path of a record</h2>
 *
 * <ol>
 *   <li>{@code LoopEngine} asks its {@code Source} for records: {@code GroupSource}, or {@code ShareSource} for a share
 *       group.
 *   <li>{@code Positions.prepare} applies the {@code ByteBudget}, seeks and pauses. {@code GroupConsumer} polls, and
 *       the record waits in its {@code PartitionPosition}.
 *   <li>{@code NextRecords} offers it, within the {@code TransactionSize}. {@code LoopEngine} begins a transaction.
 *   <li>The application's code receives it: in a list from {@code TransactionalLoop}, or alone from
 *       {@code RecordRunner}. That class calls {@code InlineWorker}, the only door to the processor's serdes, hooks and
 *       failure rules. It then sends the outputs, or a dead letter that {@code LettersInARow} admits.
 *   <li>{@code GroupOffsets} adds the offsets, and {@code LoopProducer} commits.
 *   <li>{@code Positions} advances the base, or rewinds to it. After a commit in doubt, {@code GroupOffsets} first asks
 *       the brokers. {@code ListenerCalls} reports the outcome.
 * </ol>
 *
 * <p>If the member loses a partition of the transaction, the new owner reads the same records, so the transaction must
 * abort. {@code Positions.lost} knows that. {@code GroupSource.addTo} asks before it sends the offsets, and
 * {@code GroupOffsets.CurrentMember} asks again after each poll with which it follows a rebalance.
 *
 * <h2>Words</h2>
 *
 * <dl>
 *   <dt>base
 *   <dd>The position of a partition before which each record is committed, and after which none is.
 *   <dt>stage
 *   <dd>How far a partition is from its assignment to being read.
 *   <dt>offer
 *   <dd>The records that the code receives next. The transaction <em>takes</em> those that the code has finished.
 *   <dt>suspicion
 *   <dd>The {@code SuspectRecords} of a partition: one of them may have made a transaction fail, so they get smaller
 *       transactions of their own.
 *   <dt>known result
 *   <dd>The {@code InlineResult} that a suspected record keeps, so that its transform need not run again.
 *   <dt>permit
 *   <dd>The permission of the {@code SharedBackoff} to fetch a failed record again.
 *   <dt>doubt
 *   <dd>A commit that was sent, and not confirmed.
 *   <dt>witness
 *   <dd>A partition of that commit which the member has owned throughout. Its offset proves the outcome.
 *   <dt>renewal
 *   <dd>A repeated commit of an offset, so that it does not expire. A share group renews locks instead.
 *   <dt>packing
 *   <dd>The compression and the headers with which a large dead letter fits into its topic.
 * </dl>
 */
@NullMarked
package io.github.kafkatxn.loop.internal;

import org.jspecify.annotations.NullMarked;
