package io.github.kafkatxn.cluster.fault;

import java.time.Duration;

/**
 * Plans a fault inside the transaction coordinator. The coordinator commits or aborts a transaction in these steps:
 *
 * <ol>
 *   <li>It writes the state PREPARE_COMMIT or PREPARE_ABORT and responds to EndTxn.
 *   <li>It sends the transaction markers to the leaders of the partitions.
 *   <li>It writes the state COMPLETE_COMMIT or COMPLETE_ABORT.
 * </ol>
 *
 * <pre>{@code
 * FaultRule prepared = cluster.faults().onTransaction("orders-0").holdBeforeMarkers();
 * producer.commitTransaction(); // returns, because the response does not wait for the markers
 * prepared.awaitHit();
 * cluster.moveTransactionCoordinator("orders-0", 1); // the new coordinator reads PREPARE_COMMIT and sends the markers
 * }</pre>
 *
 * <p>To delay, repeat or lose a single marker, use {@link FaultPlan#on(io.github.kafkatxn.cluster.fault.ApiKey)} with
 * {@code WRITE_TXN_MARKERS}. The markers for one node share a connection and stay in order there. To reorder the
 * markers of two transactions, hold the first transaction with {@link #holdBeforeMarkers()}. Not thread-safe.
 *
 * <p>To skip a marker, as Apache Kafka does with KAFKA-20734, call
 * {@code on(ApiKey.WRITE_TXN_MARKERS).topic(name).answerWith(Errors.UNSUPPORTED_FOR_MESSAGE_FORMAT)}. The coordinator
 * gives up that marker, and completes the transaction. To test a broker without WriteTxnMarkers v2, call
 * {@code maxVersion(node, ApiKey.WRITE_TXN_MARKERS, 1)} of {@code ClusterSettings.builder()}.
 * {@code cluster.state().markers(partition)} returns the markers of a partition.
 */
public interface TransactionFault {

    /**
     * Applies the fault to the next transaction only. This is the default.
     *
     * @return this
     */
    TransactionFault once();

    /**
     * Applies the fault to the next transactions.
     *
     * @param count the number of transactions, at least 1
     * @return this
     */
    TransactionFault times(int count);

    /**
     * Applies the fault to one transaction only.
     *
     * @param number the number of the transaction; the next one has number 1
     * @return this
     */
    TransactionFault onCall(int number);

    /**
     * Applies the fault to every transaction until the rule is removed.
     *
     * @return this
     */
    TransactionFault everyTime();

    /**
     * Selects only transactions that are committed.
     *
     * @return this
     */
    TransactionFault committing();

    /**
     * Selects only transactions that are aborted, by the producer or by the coordinator.
     *
     * @return this
     */
    TransactionFault aborting();

    /**
     * The coordinator stops after PREPARE and sends no markers until the test calls {@link FaultRule#release()}.
     *
     * @return the rule
     */
    FaultRule holdBeforeMarkers();

    /**
     * The coordinator stops after the leaders have written all markers, and does not write COMPLETE until the test
     * calls {@link FaultRule#release()}.
     *
     * @return the rule
     */
    FaultRule holdBeforeComplete();

    /**
     * The coordinator waits before it sends the markers.
     *
     * @param delay the delay in real time, also with a {@link io.github.kafkatxn.cluster.ManualClock}
     * @return the rule
     */
    FaultRule delayBeforeMarkers(Duration delay);
}
