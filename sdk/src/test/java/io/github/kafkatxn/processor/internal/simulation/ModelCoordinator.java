package io.github.kafkatxn.processor.internal.simulation;

import io.github.kafkatxn.processor.internal.simulation.ModelBroker.Entry;
import io.github.kafkatxn.processor.internal.simulation.ModelBroker.Log;
import io.github.kafkatxn.processor.internal.simulation.ModelTransaction.State;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The transaction coordinator, and the network before it. It answers a commit or abort before it writes the markers.
 * There is no transaction timeout, so only a takeover ends the transactions of a crashed lane.
 */
final class ModelCoordinator {
    private final World world;
    private final ModelBroker broker;
    private final ModelGroup group;
    private final Map<String, Integer> epochs = new HashMap<>();

    /** The transactions without markers, by transactional id. */
    private final Map<String, ModelTransaction> unfinished = new LinkedHashMap<>();

    /** Requests that their producer has given up. */
    private final List<Runnable> lateRequests = new ArrayList<>();

    ModelCoordinator(World world, ModelBroker broker, ModelGroup group) {
        this.world = world;
        this.broker = broker;
        this.group = group;
    }

    /** Aborts the open transaction of this id, and makes its producer unusable. */
    void fence(String id) {
        epochs.merge(id, 1, Integer::sum);
        ModelTransaction transaction = unfinished.get(id);
        if (transaction != null) {
            end(transaction, State.ABORTED);
        }
    }

    int epoch(String id) {
        return epochs.getOrDefault(id, 0);
    }

    /** {@return whether an init, and the first request of the next transaction, must wait} */
    boolean waitsForMarkers(String id) {
        return unfinished.containsKey(id);
    }

    ModelTransaction begin(String id) {
        ModelTransaction transaction = new ModelTransaction(id);
        if (unfinished.put(id, transaction) != null) {
            throw new IllegalStateException(id + " has two transactions");
        }
        return transaction;
    }

    /** Does nothing if the transaction has ended. Returns whether it has this state now. */
    boolean end(ModelTransaction transaction, State state) {
        if (transaction.state == State.OPEN) {
            transaction.state = state;
            world.note("ended", transaction);
            if (state == State.COMMITTED) {
                broker.commit(transaction);
            }
        }
        return transaction.state == state;
    }

    void writeMarkers() {
        List<ModelTransaction> ended = unfinished.values().stream()
                .filter(transaction -> transaction.state != State.OPEN)
                .toList();
        if (ended.isEmpty()) {
            return;
        }
        ModelTransaction transaction = world.oneOf(ended);
        // A network that delays requests also delays markers.
        if (transaction.lastRequests.isEmpty() || !world.fault(90)) {
            transaction.lastRequests.forEach(Runnable::run);
            world.note("markers", transaction);
            unfinished.remove(transaction.id);
            transaction.complete = true;
            group.marker(transaction);
            transaction.offsets.keySet().stream().filter(this::isStable).forEach(group::checkOffset);
        }
    }

    void delay(ModelTransaction transaction, Runnable request) {
        (world.chance(50) ? transaction.lastRequests : lateRequests).add(request);
    }

    void deliverLateRequest() {
        if (!lateRequests.isEmpty()) {
            lateRequests.remove(world.random.nextInt(lateRequests.size())).run();
        }
    }

    List<String> openIds() {
        return unfinished.values().stream()
                .filter(transaction -> transaction.state == State.OPEN)
                .map(transaction -> transaction.id)
                .toList();
    }

    /** {@return whether no transaction without markers has an offset of this partition} */
    boolean isStable(Log log) {
        return unfinished.values().stream().noneMatch(transaction -> transaction.offsets.containsKey(log));
    }

    /** {@return whether a member of a share group can acquire this record} */
    boolean isAvailable(Entry entry) {
        return !entry.acquired && isUnfinished(entry);
    }

    /** The lock of a record expires unnoticed, and a member outside of the simulation finishes the record. */
    void finishElsewhere(Entry entry) {
        if (isUnfinished(entry)) {
            world.note("finished by another member", entry);
            broker.finish(entry);
        }
    }

    private boolean isUnfinished(Entry entry) {
        return !entry.done
                && unfinished.values().stream().noneMatch(transaction -> transaction.acknowledged.contains(entry));
    }

    boolean hasWrittenAllMarkers() {
        return unfinished.size() == openIds().size();
    }
}
