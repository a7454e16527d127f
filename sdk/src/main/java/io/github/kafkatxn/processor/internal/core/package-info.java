/**
 * The state of a lane, and every decision about it. This package has no thread, lock, clock, client or logger. A method
 * takes an event and the time, changes the state, and returns what to do. Times are nanoseconds that never decrease.
 *
 * <p>Events enter through the four views of {@link io.github.kafkatxn.processor.internal.core.LaneCore}:
 * {@code InputView}, {@code WorkerView}, {@code ProducerView} and {@code StatusView}. To follow a record, read these of
 * their methods in order:
 *
 * <ol>
 *   <li>{@code reading} decides whether the lane may fetch from a partition, and {@code ReadState} has its stages.
 *   <li>{@code polled} adds the record to its {@code PartitionQueue}. {@code MemoryBudget} decides whether the lane
 *       fetches more. A share group uses {@code acquired} instead, and {@code AcquisitionSize} decides how many.
 *   <li>{@code nextTask} gives it to a worker. {@code Scheduler} chooses the partition, and {@code Backlog} the record.
 *       A single worker then continues with the next records in a {@code Run}, until any other event ends that.
 *   <li>{@code transformed} stores its outputs. After an exception, {@code failed} applies the {@code Verdict} of
 *       {@code FailureRules} instead.
 *   <li>{@code takeTurn}, {@code begin} and {@code nextStep} give the outputs to a producer. {@code Turns} orders the
 *       two producers, and {@code Pace} sizes their transactions, and {@code CommitInterval} times them.
 *   <li>{@code CommitProtocol} ends the transaction: the producer reports facts, and receives one step at a time.
 *       {@code handOver} fixes the offsets, and lets the other producer send. After a failed commit,
 *       {@code CommitInquiry} finds out whether the transaction was committed.
 *   <li>{@code committed} removes the record. After {@code notCommitted}, a producer sends the same outputs again.
 *       {@code OutputInquiry} returns a record whose output a topic has refused to the workers.
 * </ol>
 */
@NullMarked
package io.github.kafkatxn.processor.internal.core;

import org.jspecify.annotations.NullMarked;
