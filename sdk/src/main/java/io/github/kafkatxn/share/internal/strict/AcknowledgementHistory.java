package io.github.kafkatxn.share.internal.strict;

import io.github.kafkatxn.share.internal.strict.StrictConsumerFacts.Moment;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.AcknowledgeType;

/**
 * Relates the acknowledgements of a strict consumer to transactions. After a transaction has failed, two rules apply:
 *
 * <ol>
 *   <li>An {@code ACCEPT} that it has left in the consumer is void, because the outputs are gone. Only a pure repeat of
 *       the transaction may commit it. Any other commit would lose the record.
 *   <li>In a transaction with records, an empty set cannot replace the acknowledgements that were taken for the failed
 *       one. The broker would deliver their records again, although the outputs are committed.
 * </ol>
 *
 * <p>Thread-safe, because the application may hand a set to the thread of a producer.
 */
public final class AcknowledgementHistory {
    /** Why a transaction must not commit, and the next step for the application. */
    public record Refusal(String reason, String remedy) {}

    /** A transaction that was open during an {@code ACCEPT}. */
    private static final class Origin {
        final StrictConsumerFacts transaction;

        /** The application accepts before it sends, so the transaction may never have had all outputs. */
        final boolean acceptsFirst;

        /** The changes of the consumer until the end of the transaction. */
        long changes;

        Origin(StrictConsumerFacts transaction) {
            this.transaction = transaction;
            this.acceptsFirst = transaction.records() == 0;
        }
    }

    private record Acknowledgement(AcknowledgeType type, List<Origin> origins) {
        boolean isVoid() {
            return origins.stream().anyMatch(origin -> origin.transaction.hasFailed());
        }

        boolean wasMadeIn(StrictConsumerFacts transaction) {
            return origins.stream().anyMatch(origin -> origin.transaction == transaction);
        }
    }

    private final Map<RecordPosition, Acknowledgement> inConsumer = new HashMap<>();
    private final Map<RecordPosition, TakenSet> takenSincePoll = new HashMap<>();
    private final Map<StrictConsumerFacts, Origin> openOrigins = new HashMap<>();

    /**
     * Counts each new or changed acknowledgement, and each {@code ACCEPT}. A transaction is a pure repeat of a failed
     * one only if this count has not changed since. A repeated {@code ACCEPT} counts, because its record may have sent
     * its outputs twice. The number of outputs could then match, although another record has none.
     */
    private long changes;

    /** The application has acknowledged a record on this thread. */
    public synchronized void acknowledged(RecordPosition position, AcknowledgeType type) {
        openOrigins.keySet().removeIf(StrictConsumerFacts::hasEnded);
        List<Origin> origins = new ArrayList<>();
        if (type == AcknowledgeType.ACCEPT) {
            for (StrictConsumerFacts open : StrictConsumerFacts.openOnThisThread()) {
                origins.add(openOrigins.computeIfAbsent(open, Origin::new));
            }
        }
        Acknowledgement earlier = inConsumer.put(position, new Acknowledgement(type, origins));
        if (earlier == null || earlier.type() != type || type == AcknowledgeType.ACCEPT) {
            changes++;
        }
        openOrigins.values().forEach(origin -> origin.changes = changes);
        takenSincePoll.remove(position);
    }

    /** A poll has succeeded. It may have returned no record, so an empty set is normal again. */
    public synchronized void polled() {
        inConsumer.clear();
        takenSincePoll.clear();
    }

    /** {@return whether the consumer has a void {@code ACCEPT}} */
    public synchronized boolean hasVoidAccept() {
        return inConsumer.values().stream().anyMatch(Acknowledgement::isVoid);
    }

    /** The application has taken the acknowledgements of these offsets on this thread. */
    public synchronized TakenSet take(Set<RecordPosition> positions) {
        inConsumer.keySet().retainAll(positions);
        TakenSet set = new TakenSet(inConsumer);
        inConsumer.keySet().forEach(position -> takenSincePoll.put(position, set));
        inConsumer.clear();
        return set;
    }

    /** The history of one {@code ShareAcknowledgements}. */
    public final class TakenSet {
        private final Moment taken = new Moment();
        private final Map<RecordPosition, Acknowledgement> voidAccepts;
        private final List<StrictConsumerFacts> receivers = new ArrayList<>();

        /** The acknowledgements that the client creates itself, such as gaps, do not count. */
        private final boolean empty;

        /** Also true for an empty set. */
        private final boolean onlyReleases;

        private final long accepts;

        private TakenSet(Map<RecordPosition, Acknowledgement> acknowledgements) {
            empty = acknowledgements.isEmpty();
            onlyReleases = acknowledgements.values().stream().allMatch(each -> each.type() == AcknowledgeType.RELEASE);
            accepts = acknowledgements.values().stream()
                    .filter(each -> each.type() == AcknowledgeType.ACCEPT)
                    .count();
            voidAccepts = new HashMap<>(acknowledgements);
            voidAccepts.values().removeIf(acknowledgement -> !acknowledgement.isVoid());
        }

        /** {@return the refusal, if no further call can make this set valid in the transaction} */
        public Optional<Refusal> addTo(StrictConsumerFacts transaction) {
            synchronized (AcknowledgementHistory.this) {
                receivers.removeIf(StrictConsumerFacts::hasFailed);
                receivers.add(transaction);
                // The outputs may follow their acknowledgements.
                return checkVoidAccepts(transaction, _ -> true);
            }
        }

        /** {@return the refusal, if the transaction must not commit this set} Call it on the owner thread. */
        public Optional<Refusal> checkCommit(StrictConsumerFacts transaction) {
            synchronized (AcknowledgementHistory.this) {
                // A program that repeats its outputs without the set of the failed transaction would duplicate them.
                // A program that skips a failed chunk, and whose last chunk is empty, has nothing to duplicate.
                return onlyReleases && transaction.records() > 0
                        ? checkEarlierSets()
                        : checkVoidAccepts(transaction, origin -> hasOutputsOf(origin, transaction));
            }
        }

        private Optional<Refusal> checkVoidAccepts(StrictConsumerFacts transaction, Predicate<Origin> hasOutputs) {
            Map<RecordPosition, Acknowledgement> foreign = new HashMap<>(voidAccepts);
            // A thread can have open transactions of several producers. The receiver is the one with the outputs.
            foreign.values().removeIf(accept -> accept.wasMadeIn(transaction));
            if (foreign.values().stream()
                    .flatMap(accept -> accept.origins().stream())
                    .filter(origin -> origin.transaction.hasFailed())
                    .allMatch(origin -> origin.changes == changes && hasOutputs.test(origin))) {
                return Optional.empty();
            }
            return Optional.of(new Refusal(
                    "the ACCEPT of " + RecordPosition.describe(foreign.keySet()) + " is void, because its transaction"
                            + " has ended without a commit. This transaction could accept records without their outputs.",
                    "abort the transaction, and call takeBack of the share consumer with these acknowledgements. Then"
                            + " process and acknowledge all their records again in a new transaction, or acknowledge"
                            + " them with RELEASE."));
        }

        private boolean hasOutputsOf(Origin origin, StrictConsumerFacts repeat) {
            return repeat.hasAsManyRecordsAs(origin.transaction)
                    && (!origin.acceptsFirst || repeat.records() >= accepts);
        }

        private Optional<Refusal> checkEarlierSets() {
            List<RecordPosition> missing = takenSincePoll.entrySet().stream()
                    .filter(entry -> entry.getValue().taken.isBefore(taken)
                            && entry.getValue().hasLostItsTransaction())
                    .map(Map.Entry::getKey)
                    .toList();
            if (missing.isEmpty()) {
                return Optional.empty();
            }
            return Optional.of(new Refusal(
                    "the acknowledgements " + (empty ? "are empty" : "only release records") + ", because those of "
                            + RecordPosition.describe(missing)
                            + " were taken for a transaction that has ended without a confirmed commit."
                            + " The outputs of these records could be committed twice.",
                    "abort the transaction, and call takeBack of the share consumer with the earlier acknowledgements,"
                            + " unless you have done so. Then process and acknowledge their records again in a new"
                            + " transaction. If you do not have them any more, close the consumer."));
        }

        /** A transaction can also fail before it receives its set. */
        private boolean hasLostItsTransaction() {
            return receivers.isEmpty()
                    ? taken.precedesFailure()
                    : receivers.stream().allMatch(StrictConsumerFacts::hasFailed);
        }
    }
}
