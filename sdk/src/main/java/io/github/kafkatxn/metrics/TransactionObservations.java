package io.github.kafkatxn.metrics;

import io.github.kafkatxn.producer.TransactionListener;
import io.github.kafkatxn.producer.TransactionStats;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.ErrorCategory;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import io.micrometer.observation.Observation;
import io.micrometer.observation.Observation.Event;
import io.micrometer.observation.ObservationRegistry;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Creates a Micrometer observation, and with it a span, for each transaction.
 *
 * <pre>{@code
 * TransactionObservations observations = TransactionObservations.create(observationRegistry);
 * ExactlyOnceProcessor.builder("localhost:9092", "payment-service").transactionListener(observations)
 * ProducerSettings.builder().listener(observations)
 * }</pre>
 *
 * <ul>
 *   <li>The name is {@code kafka.txn}, the contextual name {@code kafka transaction}. The parent is the current
 *       observation of the thread that begins the transaction. A pool uses its own threads, so its observations have no
 *       parent.
 *   <li>Low-cardinality key values: {@code outcome}, {@code category} and {@code action}, with the same values as the
 *       tags of {@link TransactionMetrics}.
 *   <li>High-cardinality key values: {@code transactional.id} and {@code records}.
 *   <li>Events: {@code retry} for every repeated call, {@code commit.in.doubt} for every commit that no broker has
 *       answered in time.
 *   <li>The error is the failure of the transaction. An abandoned transaction may still be committed.
 * </ul>
 *
 * <p>The observation is not the current one of the thread, because another thread may end the transaction. An
 * application that uses a producer itself can open a scope, so that its own work becomes a part of the transaction:
 *
 * <pre>{@code
 * try (var scope = observations.observation(transaction.transactionalId()).openScope()) {
 *     ...
 * }
 * }</pre>
 *
 * <p>Any number of producers and processors can share one object. If a new producer replaces another one with the same
 * transactional id, the observation of the old transaction ends with the outcome {@code abandoned}.
 */
public final class TransactionObservations implements TransactionListener {
    private static final PerConstant<Outcome, String> OUTCOMES = PerConstant.tagValues(Outcome.class);
    private static final PerConstant<ErrorCategory, String> CATEGORIES = PerConstant.tagValues(ErrorCategory.class);
    private static final PerConstant<Action, String> ACTIONS = PerConstant.tagValues(Action.class);

    private final ObservationRegistry registry;
    private final Map<String, Observation> open = new ConcurrentHashMap<>();

    private TransactionObservations(ObservationRegistry registry) {
        this.registry = registry;
    }

    /**
     * Creates a listener for producers and processors.
     *
     * @param registry receives the observations
     * @return the listener; it needs no close
     */
    public static TransactionObservations create(ObservationRegistry registry) {
        return new TransactionObservations(registry);
    }

    /**
     * Returns the observation of an open transaction. The caller may open a scope or add key values, but must not stop
     * it.
     *
     * @param transactionalId the producer's id
     * @return the observation; {@link Observation#NOOP} if no transaction is open
     */
    public Observation observation(String transactionalId) {
        return open.getOrDefault(transactionalId, Observation.NOOP);
    }

    @Override
    public void onBegin(String transactionalId) {
        Observation begun = Observation.createNotStarted("kafka.txn", registry)
                .contextualName("kafka transaction")
                .highCardinalityKeyValue("transactional.id", transactionalId);
        Observation replaced = open.put(transactionalId, begun);
        if (replaced != null) {
            stop(replaced, Outcome.ABANDONED, Optional.empty());
        }
        begun.start();
    }

    @Override
    public void onEnd(String transactionalId, Outcome outcome, TransactionStats stats, Optional<TxnError> error) {
        Observation ended = open.remove(transactionalId);
        if (ended != null) {
            ended.highCardinalityKeyValue("records", Long.toString(stats.records()));
            stop(ended, outcome, error);
        }
    }

    @Override
    public void onInDoubt(String transactionalId, TxnError error) {
        observation(transactionalId).event(Event.of("commit.in.doubt", "commit in doubt"));
    }

    @Override
    public void onRetry(String transactionalId, Operation operation, Throwable cause) {
        observation(transactionalId).event(Event.of("retry", "retry " + operation));
    }

    int openTransactions() {
        return open.size();
    }

    private static void stop(Observation observation, Outcome outcome, Optional<TxnError> error) {
        observation
                .lowCardinalityKeyValue("outcome", OUTCOMES.get(outcome))
                .lowCardinalityKeyValue(
                        "category",
                        error.map(TxnError::category).map(CATEGORIES::get).orElse(TransactionCounters.NONE))
                .lowCardinalityKeyValue(
                        "action", error.map(TxnError::action).map(ACTIONS::get).orElse(TransactionCounters.NONE));
        error.map(TxnError::cause).ifPresent(observation::error);
        observation.stop();
    }
}
