package io.github.kafkatxn.processor.internal.ledger;

import io.github.kafkatxn.internal.failure.WarningLimiter;
import io.github.kafkatxn.processor.internal.cluster.AdminQueries;
import io.github.kafkatxn.processor.internal.ledger.core.ResetDetector;
import io.github.kafkatxn.processor.internal.settings.Settings;
import io.github.kafkatxn.processor.internal.shell.Clock;
import io.github.kafkatxn.processor.internal.shell.LaneContext;
import io.github.kafkatxn.processor.internal.shell.ProcessorLog;
import io.github.kafkatxn.processor.internal.shell.StopSignal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.slf4j.Logger;

/**
 * The ledgers of a processor. Checks them before the start. Then a thread watches the topic ids, fetches the start
 * offsets of the group, and trims the ledgers. Thread-safe.
 *
 * <p>The start offset of a partition is the offset before which the group has finished all records. Every 3 s, the
 * thread deletes the claims for those records, so a ledger stays small.
 */
public final class Ledgers {
    private static final Logger LOG = ProcessorLog.LOGGER;
    private static final Duration INTERVAL = Duration.ofSeconds(3);

    /** The brokers and the admin client log each request that is refused. */
    private static final Duration INTERVAL_AFTER_REFUSAL = Duration.ofMinutes(1);

    private record End(boolean complete, long floor) {}

    final LedgerTopics topics;

    /** For each input partition, the highest cut that a lane has read in the ledger. */
    private final Map<TopicPartition, Long> cuts = new ConcurrentHashMap<>();

    private final Map<TopicPartition, Long> trimmed = new ConcurrentHashMap<>();
    private final Map<TopicPartition, ResetDetector> resetsAtStart = new ConcurrentHashMap<>();
    private final WarningLimiter warnings = new WarningLimiter();
    private volatile long nextTrim;

    private final Settings settings;
    private final AdminQueries cluster;
    private final StopSignal stop;
    private final Clock clock;

    public Ledgers(Settings settings, AdminQueries cluster, StopSignal stop, Clock clock) {
        this.settings = settings;
        this.cluster = cluster;
        this.stop = stop;
        this.clock = clock;
        this.topics = new LedgerTopics(settings, cluster, clock);
    }

    LedgerReader newReader(String clientId, BooleanSupplier isCancelled) {
        // The reader polls only for claims that exist, so a waiting fetch would only delay the next one.
        return new LedgerReader(
                topics,
                clock,
                LedgerConsumers.of(settings, clientId, IsolationLevel.READ_UNCOMMITTED, Duration.ZERO),
                (input, cut) -> cuts.merge(input, cut, Math::max),
                isCancelled);
    }

    /**
     * Reads all ledgers, and begins to maintain them. A lane would find the same problems, but only after it has
     * acquired records, so that each restart would cost these a delivery. One thread at a time calls this, until it
     * succeeds.
     *
     * @throws ConfigException if an operator must act
     * @throws KafkaException if the processor should try again
     */
    public void start() {
        Map<String, Integer> counts = topics.confirm(settings.inputs.subscription());
        List<TopicPartition> existing = new ArrayList<>();
        List<TopicPartition> all = new ArrayList<>();
        for (String input : settings.inputs.subscription()) {
            for (int number = 0; number < counts.getOrDefault(input, 0); number++) {
                all.add(new TopicPartition(input, number));
                if (number < counts.getOrDefault(settings.ledgerTopic(input), 0)) {
                    existing.add(new TopicPartition(input, number));
                }
            }
        }
        // Only a ledger that belongs to this group gets more partitions.
        check(existing);
        topics.provide(all);
        LaneContext.daemon("kafka-txn-ledger " + settings.name, this::maintainUntilStop);
    }

    private void check(List<TopicPartition> inputs) {
        LedgerReader reader = newReader(settings.name + "/ledger", stop::isRequested);
        Map<TopicPartition, End> ends;
        try {
            ends = reader.readToEnd(inputs, view -> new End(view.isComplete(), view.floor()));
        } finally {
            reader.close();
        }
        ends.forEach((input, end) -> {
            if (!end.complete()) {
                throw Remedies.claimsLost(topics.ledgerOf(input));
            }
        });
        Map<TopicPartition, Long> startOffsets = topics.fetchStartOffsets();
        TimeoutException doubt = null;
        for (Map.Entry<TopicPartition, End> end : ends.entrySet()) {
            TopicPartition input = end.getKey();
            long floor = end.getValue().floor();
            long startOffset = startOffsets.getOrDefault(input, -1L);
            // Without a start offset, share.auto.offset.reset decides, and only the first records can show a problem.
            switch (resetsAtStart
                    .computeIfAbsent(input, _ -> new ResetDetector())
                    .reported(startOffset < 0 ? floor : startOffset, floor, clock.nanos())) {
                case RESET -> throw Remedies.reset(settings.groupId, input, startOffset, floor);
                case ASK_AGAIN ->
                    doubt = new TimeoutException(Remedies.belowFloor(settings.groupId, input, startOffset, floor)
                            + ". The processor waits up to " + ResetDetector.PATIENCE.toSeconds()
                            + " s for a newer start offset");
                case FINISHED -> resetsAtStart.remove(input);
            }
        }
        if (doubt != null) {
            throw doubt;
        }
    }

    private void maintainUntilStop() {
        try {
            do {
                try {
                    // The check of the ids comes first, because the cuts of a deleted ledger would damage a new one.
                    topics.confirm(settings.inputs.subscription());
                    trim();
                    topics.fetchStartOffsets();
                } catch (ConfigException e) {
                    // The lanes find this failure, and stop the processor.
                    topics.fail(e);
                } catch (RuntimeException e) {
                    notTrimmed(e);
                }
            } while (stop.pause(INTERVAL));
        } catch (InterruptedException _) {
            LOG.debug("{}: the thread that trims the ledger was interrupted", settings.name);
        }
    }

    /** Does not wait, because the brokers answer only when all replicas have deleted the claims. */
    @SuppressWarnings("FutureReturnValueIgnored") // The callback handles the result.
    private void trim() {
        Map<TopicPartition, Long> due = new HashMap<>();
        cuts.forEach((input, cut) -> due.put(topics.ledgerOf(input), cut));
        due.entrySet().removeIf(cut -> cut.getValue() <= trimmed.getOrDefault(cut.getKey(), 0L));
        if (due.isEmpty() || clock.nanos() < nextTrim) {
            return;
        }
        cluster.admin()
                .topics()
                .deleteRecords(due, cluster.deadline())
                .futures()
                .forEach((ledger, answer) -> answer.whenComplete((first, failure) -> {
                    if (failure == null) {
                        trimmed.merge(ledger, first, Math::max);
                    } else {
                        notTrimmed(Objects.requireNonNullElse(failure.getCause(), failure));
                    }
                }));
    }

    private void notTrimmed(Throwable cause) {
        if (cause instanceof AuthorizationException) {
            nextTrim = clock.nanos() + INTERVAL_AFTER_REFUSAL.toNanos();
        }
        if (!stop.isRequested() && warnings.allows(cause.getClass(), clock.nanos())) {
            LOG.warn(
                    "{}: could not trim the ledger topics; trying again. Until then they grow, and so does the time of"
                            + " a start.{} Reason: {}",
                    settings.name,
                    cause instanceof AuthorizationException ? " Allow Read, Write and Delete on them." : "",
                    cause.toString());
        }
    }
}
