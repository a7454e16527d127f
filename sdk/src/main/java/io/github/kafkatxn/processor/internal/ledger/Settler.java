package io.github.kafkatxn.processor.internal.ledger;

import io.github.kafkatxn.internal.failure.WarningLimiter;
import io.github.kafkatxn.processor.internal.cluster.FailureBackoff;
import io.github.kafkatxn.processor.internal.core.BufferedRecord;
import io.github.kafkatxn.processor.internal.ledger.core.LedgerView;
import io.github.kafkatxn.processor.internal.ledger.core.Standing;
import io.github.kafkatxn.processor.internal.ledger.core.UnsettledRecords;
import io.github.kafkatxn.processor.internal.shell.LaneContext;
import io.github.kafkatxn.processor.internal.shell.LogContext;
import io.github.kafkatxn.processor.internal.shell.ProcessorLog;
import io.github.kafkatxn.processor.internal.shell.SharedCore;
import io.github.kafkatxn.result.ErrorClassifier;
import io.github.kafkatxn.result.ErrorClassifier.Condition;
import io.github.kafkatxn.result.Operation;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.InterruptException;
import org.slf4j.Logger;

/**
 * Finds the standing of records that another transaction may have committed. It has a thread of its own, because it can
 * wait for a transaction timeout. Meanwhile the lane renews its locks, and commits its other records.
 */
final class Settler {
    private static final Logger LOG = ProcessorLog.LOGGER;
    private static final Duration IDLE_WAIT = Duration.ofMillis(250);
    private static final Duration LONG_WAIT = Duration.ofSeconds(30);

    private final BlockingQueue<List<BufferedRecord>> arrivals = new LinkedBlockingQueue<>();

    private final UnsettledRecords<BufferedRecord> waiting;
    private final WarningLimiter warnings = new WarningLimiter();
    private final ClaimLookup lookup;
    private long nextStartOffsets;

    private final LaneContext lane;
    private final SharedCore.ForInput shared;
    private final FailureBackoff backoff;
    private final LedgerTopics topics;
    private final LedgerReader reader;

    Settler(
            LaneContext lane,
            SharedCore.ForInput shared,
            FailureBackoff backoff,
            LedgerTopics topics,
            LedgerReader reader) {
        this.lane = lane;
        this.shared = shared;
        this.backoff = backoff;
        this.topics = topics;
        this.reader = reader;
        this.waiting = new UnsettledRecords<>(reader::withView);
        this.lookup = new ClaimLookup(
                topics,
                reader,
                LedgerConsumers.of(
                        lane.settings, lane + "/ledger-committed", IsolationLevel.READ_COMMITTED, ClaimLookup.POLL));
    }

    /** Any thread may call this. */
    void add(List<BufferedRecord> records) {
        arrivals.add(List.copyOf(records));
    }

    /**
     * Runs until the lane is closed.
     *
     * @param listener receives each record once, unless the member loses it before. No standing is contested
     * @throws ConfigException if the ledger cannot decide any more
     */
    void run(Consumer<Map<BufferedRecord, Standing>> listener) throws InterruptedException {
        try {
            Duration wait = Duration.ZERO;
            while (!shared.ask(core -> core.isClosed())) {
                receive(wait);
                topics.requireIntact();
                wait = waiting.isEmpty() ? idle() : trySettle(listener);
            }
        } catch (InterruptException _) {
            throw new InterruptedException();
        } finally {
            Thread.interrupted();
            lookup.close();
        }
    }

    private void receive(Duration wait) throws InterruptedException {
        for (List<BufferedRecord> records = arrivals.poll(wait.toNanos(), TimeUnit.NANOSECONDS);
                records != null;
                records = arrivals.poll()) {
            for (BufferedRecord record : records) {
                waiting.add(record, record.queue.partition, record.input.offset(), lane.now());
            }
        }
        waiting.removeIf(record -> shared.isLost(record.queue));
    }

    private Duration idle() {
        reader.forgetIdle();
        return IDLE_WAIT;
    }

    /** {@return how long to wait before the next round} */
    private Duration trySettle(Consumer<Map<BufferedRecord, Standing>> listener) throws InterruptedException {
        try {
            return settle(listener);
        } catch (ConfigException | InterruptException e) {
            throw e;
        } catch (KafkaException e) {
            boolean continues = !lane.isStopping()
                    && backoff.waitBeforeRetry(ErrorClassifier.classify(Operation.POLL, e, Condition.USABLE));
            return continues ? Duration.ZERO : IDLE_WAIT;
        }
    }

    private Duration settle(Consumer<Map<BufferedRecord, Standing>> listener) {
        Set<TopicPartition> unread = waiting.unread();
        reader.readToEnd(unread, LedgerView::position);
        waiting.read(unread);
        Map<TopicPartition, Long> contested = waiting.contested();
        if (!contested.isEmpty()) {
            lookup.lookUp(contested);
        }
        Map<BufferedRecord, Standing> decided = waiting.decided();
        if (decided.values().stream().anyMatch(Standing.Committed.class::isInstance)) {
            // Not every version of the client reveals the topic id of a poll.
            topics.confirm(decided.keySet().stream()
                    .map(record -> record.queue.partition.topic())
                    .toList());
        }
        report(decided, listener);
        waiting.standings().forEach(this::warnOfLongWait);
        if (lane.now() >= nextStartOffsets && waiting.hasRecordsBelowFloor()) {
            nextStartOffsets = lane.now() + IDLE_WAIT.toNanos();
            report(finished(), listener);
        }
        return contested.isEmpty() ? ClaimLookup.POLL : Duration.ZERO;
    }

    /** {@return those of the records below the floor that the group has finished} */
    private Map<BufferedRecord, Standing> finished() {
        var finished = waiting.finished(topics.fetchStartOffsets(), lane.now());
        UnsettledRecords.Reset reset = finished.reset();
        if (reset != null) {
            throw topics.fail(Remedies.reset(lane.settings.groupId, reset.input(), reset.startOffset(), reset.floor()));
        }
        return finished.records();
    }

    private void report(Map<BufferedRecord, Standing> settled, Consumer<Map<BufferedRecord, Standing>> listener) {
        if (!settled.isEmpty()) {
            waiting.removeIf(settled::containsKey);
            listener.accept(settled);
        }
    }

    private void warnOfLongWait(BufferedRecord record, Standing standing) {
        long now = lane.now();
        if (now - waiting.since(record) < LONG_WAIT.toNanos()) {
            return;
        }
        TopicPartition ledger = topics.ledgerOf(record.queue.partition);
        String cause = switch (standing) {
            case Standing.Contested(long offset) ->
                "the outcome of the ledger record at offset " + offset + " of " + ledger + ". An open"
                        + " transaction hides it until its timeout. If that has passed, check the leader of the partition,"
                        + " and run kafka-transactions.sh find-hanging";
            case Standing.BelowFloor _ -> "the start offset of the group. Check the coordinators of the share group";
            case Standing.Free _, Standing.Committed _ -> null;
        };
        if (cause != null && warnings.allows(ledger, now)) {
            LogContext.about(record, () -> LOG.warn("{}: {} still waits for {}", lane, record, cause));
        }
    }
}
