package io.github.kafkatxn.contract.support;

import io.github.kafkatxn.processor.Guarantee;
import io.github.kafkatxn.processor.ProcessorListener;
import io.github.kafkatxn.processor.ProcessorListener.Settlement;
import io.github.kafkatxn.producer.TransactionListener;
import io.github.kafkatxn.producer.TransactionListener.Outcome;
import io.github.kafkatxn.producer.TransactionStats;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.TopicPartition;

/** Records all events of a processor and of its producers. */
public final class ProcessorEvents implements ProcessorListener, TransactionListener {

    /**
     * A dead letter was committed.
     *
     * @param partition the partition of the input record
     * @param offset its offset
     * @param cause why it could not be processed
     */
    public record Dead(TopicPartition partition, long offset, Throwable cause) {}

    /**
     * The position of a partition was reset.
     *
     * @param partition the partition
     * @param from the position that no longer exists
     * @param to the new position
     */
    public record Reset(TopicPartition partition, long from, long to) {}

    private final List<Dead> deadLetters = new CopyOnWriteArrayList<>();
    private final List<Throwable> retries = new CopyOnWriteArrayList<>();
    private final List<TxnError> repeats = new CopyOnWriteArrayList<>();
    private final List<Settlement> settlements = new CopyOnWriteArrayList<>();
    private final List<String> recreated = new CopyOnWriteArrayList<>();
    private final List<Operation> repeatedCalls = new CopyOnWriteArrayList<>();
    private final Set<String> transactionalIds = ConcurrentHashMap.newKeySet();
    private final List<Outcome> ends = new CopyOnWriteArrayList<>();
    private final List<TxnError> doubts = new CopyOnWriteArrayList<>();
    private final List<Guarantee> started = new CopyOnWriteArrayList<>();
    private final List<TxnError> possibleDuplicates = new CopyOnWriteArrayList<>();
    private final List<Throwable> outages = new CopyOnWriteArrayList<>();
    private final List<Duration> endedOutages = new CopyOnWriteArrayList<>();
    private final List<Reset> resets = new CopyOnWriteArrayList<>();
    private final List<Reset> skips = new CopyOnWriteArrayList<>();
    private final AtomicInteger processed = new AtomicInteger();
    private final AtomicInteger suspended = new AtomicInteger();
    private final AtomicInteger droppedRedeliveries = new AtomicInteger();

    /** {@return the committed dead letters} */
    public List<Dead> deadLetters() {
        return deadLetters;
    }

    /** {@return the exceptions after which a transform was called again} */
    public List<Throwable> retries() {
        return retries;
    }

    /** {@return the errors after which outputs were sent again in a new transaction} */
    public List<TxnError> repeats() {
        return repeats;
    }

    /** {@return the outcomes of commits that a broker had not answered in time} */
    public List<Settlement> settlements() {
        return settlements;
    }

    /** {@return the transactional ids of recreated producers} */
    public List<String> recreated() {
        return recreated;
    }

    /** {@return calls of the producers that were repeated because a broker had not answered} */
    public List<Operation> repeatedCalls() {
        return repeatedCalls;
    }

    /** {@return the transactional ids of all transactions that have begun} */
    public Set<String> transactionalIds() {
        return transactionalIds;
    }

    /** {@return the outcomes of all transactions} */
    public List<Outcome> ends() {
        return ends;
    }

    /** {@return commits that a broker had not answered in time} */
    public List<TxnError> doubts() {
        return doubts;
    }

    /** {@return the guarantee of each lane that has started} */
    public List<Guarantee> started() {
        return started;
    }

    /** {@return why the group may deliver records again although their outputs are committed} */
    public List<TxnError> possibleDuplicates() {
        return possibleDuplicates;
    }

    /** {@return the exceptions with which outages of other systems began} */
    public List<Throwable> outages() {
        return outages;
    }

    /** {@return the durations of outages that have ended} */
    public List<Duration> endedOutages() {
        return endedOutages;
    }

    @Override
    public void onSkipped(int lane, TopicPartition partition, long from, long to) {
        skips.add(new Reset(partition, from, to));
    }

    public List<Reset> skips() {
        return skips;
    }

    /** {@return the partitions whose position was reset} */
    public List<Reset> resets() {
        return resets;
    }

    /** {@return the number of committed input records, without dead letters} */
    public int processed() {
        return processed.get();
    }

    /** {@return the number of records that wait because of {@code maxDeadLettersInARow}} */
    public int suspendedRecords() {
        return suspended.get();
    }

    @Override
    public void onSuspendedRecords(int lane, int records) {
        suspended.set(records);
    }

    @Override
    public void onStarted(int lane, Guarantee guarantee) {
        started.add(guarantee);
    }

    /** {@return the number of deliveries that a ledger has dropped} */
    public int droppedRedeliveries() {
        return droppedRedeliveries.get();
    }

    @Override
    public void onRedeliveriesDropped(int lane, int records) {
        droppedRedeliveries.addAndGet(records);
    }

    @Override
    public void onPossibleDuplicates(int lane, int records, TxnError error) {
        possibleDuplicates.add(error);
    }

    @Override
    public void onTransformRetry(int lane, TopicPartition partition, long offset, Throwable cause) {
        retries.add(cause);
    }

    @Override
    public void onTransactionRetry(int lane, TxnError error, int records) {
        repeats.add(error);
    }

    @Override
    public void onProducerRecreated(int lane, String transactionalId, TxnError error) {
        recreated.add(transactionalId);
    }

    @Override
    public void onSettled(int lane, Settlement settlement) {
        settlements.add(settlement);
    }

    @Override
    public void onDeadLetter(int lane, TopicPartition partition, long offset, Throwable cause) {
        deadLetters.add(new Dead(partition, offset, cause));
    }

    @Override
    public void onProcessed(int lane, int records) {
        processed.addAndGet(records);
    }

    @Override
    public void onOutageStarted(int lane, Throwable cause) {
        outages.add(cause);
    }

    @Override
    public void onOutageEnded(int lane, Duration duration) {
        endedOutages.add(duration);
    }

    @Override
    public void onPositionReset(int lane, TopicPartition partition, long from, long to) {
        resets.add(new Reset(partition, from, to));
    }

    @Override
    public void onBegin(String transactionalId) {
        transactionalIds.add(transactionalId);
    }

    @Override
    public void onEnd(String transactionalId, Outcome outcome, TransactionStats stats, Optional<TxnError> error) {
        ends.add(outcome);
    }

    @Override
    public void onInDoubt(String transactionalId, TxnError error) {
        doubts.add(error);
    }

    @Override
    public void onRetry(String transactionalId, Operation operation, Throwable cause) {
        repeatedCalls.add(operation);
    }
}
