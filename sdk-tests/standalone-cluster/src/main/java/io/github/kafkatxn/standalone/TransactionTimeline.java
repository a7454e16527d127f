package io.github.kafkatxn.standalone;

import io.github.kafkatxn.cluster.ClusterState.TransactionStep;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/** Combines the steps that the coordinators have written into the transactions of each transactional id. */
final class TransactionTimeline {
    /** The longest time that the timeline shows. An id is idle if it had no open transaction in this time. */
    static final Duration WINDOW = Duration.ofMinutes(1);

    static final int MAX_TRANSACTIONS = 40;

    private TransactionTimeline() {}

    /**
     * {@return the timeline, as maps and lists for JSON} It starts later than {@link #WINDOW} ago if earlier
     * transactions are left out, because a gap would look like a pause.
     *
     * @param steps the latest steps, the oldest first
     * @param unmarked returns how many partitions of a transactional id wait for their marker
     * @param now the time in milliseconds since the epoch
     */
    static Map<String, Object> of(List<TransactionStep> steps, ToIntFunction<String> unmarked, long now) {
        long idleBefore = now - WINDOW.toMillis();
        long from = idleBefore;
        List<Map<String, Object>> ids = new ArrayList<>();
        Map<String, List<TransactionStep>> byId = steps.stream()
                .collect(Collectors.groupingBy(TransactionStep::transactionalId, TreeMap::new, Collectors.toList()));
        for (var entry : byId.entrySet()) {
            List<List<TransactionStep>> all = transactions(entry.getValue());
            var shown = all.subList(Math.max(0, all.size() - MAX_TRANSACTIONS), all.size());
            boolean open = !all.isEmpty() && !isComplete(all.getLast().getLast());
            boolean idle = !open && (all.isEmpty() || all.getLast().getLast().timestamp() < idleBefore);
            boolean hasFirstStep = entry.getValue().getFirst().state().equals("Empty");
            if (!idle && (shown.size() < all.size() || !hasFirstStep)) {
                from = Math.max(from, shown.getFirst().getFirst().timestamp());
            }
            ids.add(Map.of(
                    "id", entry.getKey(),
                    "idle", idle,
                    "updated", entry.getValue().getLast().timestamp(),
                    "unmarked", open ? unmarked.applyAsInt(entry.getKey()) : 0,
                    "transactions",
                            shown.stream().map(TransactionTimeline::transaction).toList()));
        }
        return Map.of("from", from, "now", now, "ids", ids);
    }

    private static List<List<TransactionStep>> transactions(List<TransactionStep> steps) {
        List<List<TransactionStep>> transactions = new ArrayList<>();
        for (TransactionStep step : steps) {
            if (step.state().equals("Empty") || step.state().equals("Dead")) {
                continue;
            }
            if (transactions.isEmpty() || isComplete(transactions.getLast().getLast())) {
                transactions.add(new ArrayList<>());
            }
            transactions.getLast().add(step);
        }
        return transactions;
    }

    private static Map<String, Object> transaction(List<TransactionStep> steps) {
        List<Map<String, Object>> changes = new ArrayList<>();
        String state = "";
        for (TransactionStep step : steps) {
            // The coordinator writes Ongoing again for each new partition.
            if (!step.state().equals(state)) {
                state = step.state();
                changes.add(Map.of("state", state, "timestamp", step.timestamp()));
            }
        }
        List<String> partitions = steps.stream()
                .flatMap(step -> step.partitions().stream())
                .map(TopicPartition::toString)
                .distinct()
                .sorted()
                .toList();
        return Map.of("steps", changes, "partitions", partitions);
    }

    private static boolean isComplete(TransactionStep step) {
        return step.state().startsWith("Complete");
    }
}
