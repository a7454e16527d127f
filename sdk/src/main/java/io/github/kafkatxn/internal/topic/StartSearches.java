package io.github.kafkatxn.internal.topic;

import io.github.kafkatxn.internal.admin.ClusterAdmin;
import io.github.kafkatxn.internal.group.FirstStart;
import io.github.kafkatxn.internal.group.OffsetReset;
import io.github.kafkatxn.internal.group.PartitionStart;
import io.github.kafkatxn.internal.group.PartitionStart.Reason;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.jspecify.annotations.Nullable;

/**
 * Asks the brokers for the {@link PartitionStart} of partitions without a valid position. It never waits for a
 * response, so a partition without a leader does not delay the others. Not thread-safe.
 *
 * @param <P> one assignment of a partition
 */
public final class StartSearches<P> {
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    private static final class Search {
        final TopicPartition partition;
        final Reason reason;
        final long before;
        final OffsetReset policy;

        /** Null before the first request, and after a failed one. */
        @Nullable
        CompletableFuture<PartitionStart> answer;

        Search(TopicPartition partition, Reason reason, long before, OffsetReset policy) {
            this.partition = partition;
            this.reason = reason;
            this.before = before;
            this.policy = policy;
        }

        PartitionStart startAt(long offset, long first) {
            return new PartitionStart(partition, reason, before, first, offset);
        }
    }

    private final Map<P, Search> searches = new HashMap<>();
    private final ClusterAdmin admin;
    private final FirstStarts<P> firstStarts;
    private final Predicate<P> isLost;
    private final BiConsumer<Throwable, String> warnings;
    private OptionalLong lastFailure = OptionalLong.empty();

    /** The last argument receives each temporary failure, with a line for the log. */
    public StartSearches(
            ClusterAdmin admin,
            FirstStarts<P> firstStarts,
            Predicate<P> isLost,
            BiConsumer<Throwable, String> warnings) {
        this.admin = admin;
        this.firstStarts = firstStarts;
        this.isLost = isLost;
        this.warnings = warnings;
    }

    /**
     * Adds a partition. The next call of {@link #poll} sends the request.
     *
     * @param before the position that is no longer valid, or -1
     */
    public void search(P assigned, TopicPartition partition, Reason reason, long before, OffsetReset configured) {
        searches.put(assigned, new Search(partition, reason, before, reason.policy(configured)));
    }

    /** Adds a partition whose log was truncated to a known offset. */
    public void truncated(P assigned, TopicPartition partition, long before, long offset) {
        Search search = new Search(partition, Reason.OUT_OF_RANGE, before, OffsetReset.EARLIEST);
        search.answer = CompletableFuture.completedFuture(search.startAt(offset, offset));
        searches.put(assigned, search);
    }

    public boolean isSearching() {
        return !searches.isEmpty();
    }

    /**
     * Passes each start that the brokers have returned to {@code found}, and asks for the missing ones.
     *
     * @throws KafkaException if {@code auto.offset.reset=none}, or if the credentials or permissions are wrong
     */
    public void poll(BiConsumer<P, PartitionStart> found, long now, long epochMillis) {
        if (searches.isEmpty()) {
            return;
        }
        searches.keySet().removeIf(isLost);
        Map<TopicPartition, Throwable> failures = new HashMap<>();
        Map.copyOf(searches).forEach((assigned, search) -> {
            try {
                if (search.answer != null && search.answer.isDone()) {
                    found.accept(assigned, search.answer.join());
                    searches.remove(assigned);
                }
            } catch (CompletionException e) {
                failures.put(search.partition, e.getCause());
                search.answer = null;
            }
        });
        failures.values().stream().findAny().ifPresent(cause -> failed(failures.keySet(), cause, now));
        if (lastFailure.isEmpty() || now - lastFailure.getAsLong() >= RETRY_INTERVAL.toNanos()) {
            searches.entrySet().stream()
                    .filter(each -> each.getValue().answer == null)
                    .collect(Collectors.groupingBy(
                            each -> each.getValue().policy, Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue)))
                    .forEach((policy, open) -> request(policy, open, epochMillis));
        }
    }

    private void failed(Set<TopicPartition> partitions, Throwable cause, long now) {
        if (cause instanceof AuthenticationException || cause instanceof AuthorizationException) {
            throw (KafkaException) cause;
        }
        warnings.accept(
                cause,
                "could not fetch the start offsets of " + partitions
                        + "; trying again. The other partitions continue. Reason: " + cause);
        lastFailure = OptionalLong.of(now);
    }

    private void request(OffsetReset policy, Map<P, Search> open, long epochMillis) {
        Set<TopicPartition> partitions =
                open.values().stream().map(search -> search.partition).collect(Collectors.toSet());
        var ofPolicy = ResetOffsets.fetch(admin, policy, partitions, epochMillis);
        var firsts = policy.isEarliest()
                ? ofPolicy
                : ResetOffsets.fetch(admin, OffsetReset.EARLIEST, partitions, epochMillis);
        var limits = firstStarts.of(policy.isLatest() ? open.keySet() : Set.of());
        open.forEach((assigned, search) -> {
            CompletableFuture<PartitionStart> start = Objects.requireNonNull(ofPolicy.get(search.partition))
                    .thenCombine(Objects.requireNonNull(firsts.get(search.partition)), search::startAt);
            CompletableFuture<FirstStart> limit = limits.get(assigned);
            search.answer = limit == null ? start : start.thenCombine(limit, PartitionStart::limitedTo);
        });
    }
}
