package io.github.kafkatxn.jdbc;

import io.github.kafkatxn.internal.record.RecordParts;
import io.github.kafkatxn.jdbc.OutboxTables.Claim;
import io.github.kafkatxn.jdbc.internal.PositionGuard;
import io.github.kafkatxn.producer.internal.core.BareProducer;
import io.github.kafkatxn.producer.internal.core.BareTransaction;
import io.github.kafkatxn.producer.internal.core.EndProbe;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnResult;
import io.github.kafkatxn.tracing.RecordHook.Scope;
import io.github.kafkatxn.tracing.internal.Hooks;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.ApplicationRecoverableException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Kafka transactions of an active {@link OutboxRelay}: the probe of its takeover, and one for each batch. Holds a
 * topic whose row cannot be sent. Only the thread of the relay uses it, except for {@link #describeOpenBatch}.
 */
final class RelayTransactions {
    private static final Logger LOG = LoggerFactory.getLogger(Outbox.class);

    private final String name;
    private final OutboxTables tables;
    private final Hooks hooks;
    private final HeldTopics held;
    private final boolean independentTopics;
    private final SendFailures sendFailures;
    private final BooleanSupplier closeTimedOut;

    /** The rows whose Kafka transaction is open. */
    private volatile @Nullable SortedMap<Long, ProducerRecord<byte[], byte[]>> sending;

    RelayTransactions(
            String name,
            OutboxTables tables,
            Hooks hooks,
            HeldTopics held,
            boolean independentTopics,
            BooleanSupplier closeTimedOut) {
        this.name = name;
        this.tables = tables;
        this.hooks = hooks;
        this.held = held;
        this.independentTopics = independentTopics;
        this.sendFailures = new SendFailures(name, tables.table(), independentTopics);
        this.closeTimedOut = closeTimedOut;
    }

    /** {@return the offset of an aborted record, which follows the positions of all earlier relays} */
    long writeProbe(BareProducer<byte[], byte[]> active, PositionTopic positions) throws SQLException {
        BareTransaction<byte[], byte[]> transaction = valueOf(active.beginTransaction());
        Supplier<ProducerRecord<byte[], byte[]>> probe = () -> positions.probeFor(transaction.transactionalId());
        TxnResult<Long> end = EndProbe.offsetOf(transaction, PositionGuard.send(transaction, probe));
        TxnError error = end.error().orElse(null);
        if (error != null) {
            reportTakeover(error);
            throw sendFailures.ofProbe(error, probe.get());
        }
        return end.orElseThrow();
    }

    /** If a takeover has fenced this producer, the heartbeat fails and reports the takeover. */
    private void reportTakeover(TxnError error) throws SQLException {
        if (error.cause() instanceof ApplicationRecoverableException) {
            tables.heartbeat();
        }
    }

    /** The relay retries by itself, so the exception contains only advice for a person. */
    static <T> T valueOf(TxnResult<T> result) {
        TxnError error = result.error().orElse(null);
        if (error != null && error.action() != Action.STOP) {
            throw new KafkaException(error.description(), error.cause());
        }
        return result.orElseThrow();
    }

    /** {@return whether a row of the batch must wait for its topic or partition} */
    boolean holdMissingTopics(Claim claim, TopicCheck topics) {
        topics.beginBatch();
        Set<String> missing = new HashSet<>();
        claim.records().forEach((id, record) -> {
            if (!missing.contains(record.topic())) {
                topics.problemOf(record).ifPresent(problem -> {
                    missing.add(record.topic());
                    hold(record.topic(), id, sendFailures.ofRow(problem, id, record));
                });
            }
        });
        return !missing.isEmpty();
    }

    private void hold(String topic, long id, KafkaException reason) {
        if (held.hold(topic, id, reason, System.nanoTime())) {
            LOG.warn("{}: this relay cannot send the rows for the topic {}, and tries again", name, topic, reason);
        }
    }

    /** Commits the batch in Kafka, and deletes its rows. Returns the result of {@link #commit}. */
    OptionalLong send(BareProducer<byte[], byte[]> active, PositionTopic positions, Claim claim) throws Exception {
        OptionalLong position;
        sending = claim.records();
        try {
            position = commit(active, positions, claim.batch(), claim.records());
        } finally {
            sending = null;
        }
        if (position.isPresent()) {
            tables.endBatch(claim.batch(), true);
            held.sentUpTo(claim.records().lastKey());
        }
        return position;
    }

    /**
     * {@return the offset of the batch in the position topic; empty if its row is held} In that case the next takeover
     * ends the batch, as after every failure.
     */
    @SuppressWarnings("FutureReturnValueIgnored") // The commit returns the failure.
    private OptionalLong commit(
            BareProducer<byte[], byte[]> active,
            PositionTopic positions,
            OutboxBatch batch,
            SortedMap<Long, ProducerRecord<byte[], byte[]>> records)
            throws InterruptedException, ExecutionException, SQLException {
        BareTransaction<byte[], byte[]> transaction = valueOf(active.beginTransaction());
        RecordParts parts = RecordParts.forFirstAttempt();
        for (ProducerRecord<byte[], byte[]> record : records.values()) {
            if (parts.add(record) && !transaction.flush().isSuccess()) {
                break;
            }
            Scope scope = hooks.beginSend(record);
            try {
                transaction.send(record);
            } finally {
                scope.close();
            }
            requireNoCloseTimeout();
        }
        requireNoCloseTimeout();
        Future<RecordMetadata> position =
                PositionGuard.send(transaction, () -> positions.recordFor(transaction.transactionalId(), batch));
        TxnError error = transaction.commit().error().orElse(null);
        if (error == null) {
            return OptionalLong.of(position.get().offset());
        }
        reportTakeover(error);
        KafkaException reason = sendFailures.ofBatch(transaction, error, records);
        if (!independentTopics || !sendFailures.blamesRow(transaction, error, records)) {
            throw reason;
        }
        hold(records.firstEntry().getValue().topic(), records.firstKey(), reason);
        return OptionalLong.empty();
    }

    /** After its timeout, close() closes the producer. Each further send would log a misleading warning. */
    void requireNoCloseTimeout() {
        if (closeTimedOut.getAsBoolean()) {
            throw new KafkaException("The outbox is closed");
        }
    }

    /** {@return the rows whose Kafka transaction is open, for a message} */
    Optional<String> describeOpenBatch() {
        return Optional.ofNullable(sending).map(sendFailures::describe);
    }
}
