package io.github.kafkatxn.processor.internal.core;

import io.github.kafkatxn.processor.OutageException;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.StopReason.Kind;
import io.github.kafkatxn.processor.internal.core.CommitFact.PartitionCounts;
import io.github.kafkatxn.processor.internal.core.CommitFact.Undelivered;
import io.github.kafkatxn.processor.internal.core.CommitFact.Violations;
import io.github.kafkatxn.processor.internal.core.CommitStep.CheckLimits;
import io.github.kafkatxn.processor.internal.core.CommitStep.CountPartitions;
import io.github.kafkatxn.processor.internal.core.CommitStep.ReportOutputs;
import io.github.kafkatxn.processor.internal.core.CommitStep.Stop;
import io.github.kafkatxn.processor.internal.core.failure.Fate;
import io.github.kafkatxn.processor.internal.core.failure.StopReasons;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.jspecify.annotations.Nullable;

/**
 * Finds the records whose outputs have made a transaction fail, and returns them to the workers. It is a part of
 * {@link CommitProtocol}. A broker refuses a whole record batch, so a refused output may only have shared a batch with
 * a bad one. The first of these checks that identifies a record decides:
 *
 * <ol>
 *   <li>An output has timed out, and its topic or partition no longer exists.
 *   <li>A topic has refused outputs, and an output violates its settings, such as {@code max.message.bytes}.
 *   <li>All refused outputs belong to one record.
 * </ol>
 *
 * <p>If none does, the next transactions are small, and flush after each record, which shows the bad one. See
 * {@link Pace}.
 */
final class OutputInquiry {
    private enum Stage {
        EXAMINING,
        COUNTING_PARTITIONS,
        CHECKING_LIMITS,
        STOPPING,
        REPORTING
    }

    private final ProducerView core;
    private final TransactionContents transaction;
    private final Pace.@Nullable Symptom slow;
    private final Throwable cause;
    private final Map<BufferedRecord, FailedOutput> refused = new LinkedHashMap<>();
    private final Set<String> refusingTopics = new LinkedHashSet<>();
    private final Map<String, BufferedRecord> firstTimeouts = new LinkedHashMap<>();
    private final List<OutputFinding> findings = new ArrayList<>();

    private Stage stage = Stage.EXAMINING;
    private @Nullable BufferedRecord sentAlone;
    private boolean partlyDelivered;
    private Map<BufferedRecord, Throwable> culprits = Map.of();

    /**
     * Whether a broker has rejected an output, or its topic was deleted. The cluster itself works then, so the lane
     * sends the other records again without a back-off.
     */
    boolean rejected;

    /**
     * Creates the inquiry, whose first step is {@link CommitStep.Examine}.
     *
     * @param slow how the transaction was too slow, which decides whether the next ones get longer timeouts; null if it
     *     was not too slow
     * @param cause why the transaction has failed
     */
    OutputInquiry(ProducerView core, TransactionContents transaction, Pace.@Nullable Symptom slow, Throwable cause) {
        this.core = core;
        this.transaction = transaction;
        this.slow = slow;
        this.cause = cause;
    }

    /** {@return the next step of the producer, given the result of its last one; null when the search has ended} */
    @Nullable
    CommitStep next(CommitFact fact, long now) {
        return switch (stage) {
            case EXAMINING -> undelivered((Undelivered) fact, now);
            case COUNTING_PARTITIONS -> counted(((PartitionCounts) fact).counts(), now);
            case CHECKING_LIMITS -> checked(((Violations) fact).violations(), now);
            case STOPPING -> discardCulprits();
            case REPORTING -> null;
        };
    }

    // Finding the records whose outputs have made the transaction fail

    private @Nullable CommitStep undelivered(Undelivered fact, long now) {
        sentAlone = fact.sentAlone();
        partlyDelivered = fact.partlyDelivered();
        for (FailedOutput output : fact.outputs()) {
            if (output.hasTimedOut()) {
                firstTimeouts.putIfAbsent(output.topic(), output.input());
            } else if (output.isRefused()) {
                refused.put(output.input(), output);
                refusingTopics.add(output.topic());
            }
        }
        return firstTimeouts.isEmpty()
                ? counted(Map.of(), now)
                : move(Stage.COUNTING_PARTITIONS, new CountPartitions(firstTimeouts.keySet()));
    }

    /**
     * Checks whether outputs have timed out because their partition is gone. Their topic may have been deleted since
     * the transform, and may have been created again with fewer partitions.
     */
    private @Nullable CommitStep counted(Map<String, Integer> counts, long now) {
        Map<BufferedRecord, Throwable> found = new LinkedHashMap<>();
        firstTimeouts.forEach((topic, record) -> {
            Integer count = counts.get(topic);
            if (count != null && count == 0) {
                found.putIfAbsent(record, new MissingTopicException(topic, null));
            } else if (count != null) {
                findRemovedPartitions(topic, count, found);
            }
        });
        if (!found.isEmpty()) {
            return blame(found);
        }
        if (refused.isEmpty()) {
            return slowDown(now);
        }
        // Check the outputs against the settings of the topics that have refused some. Include the records that are not
        // sent yet, or each one with an invalid output would abort a further transaction. Leave out dead letters,
        // records for a retry topic, and outputs that a database has stored. An invalid output of these kinds can stop
        // the processor, so the lane acts only on a broker's refusal of it, and not on its own check.
        List<BufferedRecord> candidates = uncommitted();
        candidates.removeIf(record -> record.result.hasFailed() || record.queue.rules.usesDatabase());
        return move(Stage.CHECKING_LIMITS, new CheckLimits(refusingTopics, candidates));
    }

    /**
     * Finds the records with an output for a partition that the topic no longer has. Each gets an
     * {@link OutageException}, so the lane transforms it again later, and the failure does not count towards
     * {@code maxAttempts}. The record is not bad: its next attempt can choose another partition.
     *
     * <p>The outputs of a database transform cannot change. So such a processor stops until the topic has those
     * partitions again.
     */
    private void findRemovedPartitions(String topic, int count, Map<BufferedRecord, Throwable> found) {
        for (BufferedRecord record : uncommitted()) {
            for (ProducerRecord<byte[], byte[]> output : record.result.outputs()) {
                if (output.topic().equals(topic) && output.partition() != null && output.partition() >= count) {
                    found.putIfAbsent(
                            record,
                            new OutageException("The output topic " + topic + " was created again with " + count
                                    + " partitions, so the partition " + output.partition() + " no longer exists"));
                }
            }
        }
    }

    /** {@return the records of the transaction, and the transformed records that the next transaction would take} */
    private List<BufferedRecord> uncommitted() {
        List<BufferedRecord> records = new ArrayList<>(transaction.records);
        records.addAll(core.readyToSend());
        return records;
    }

    private @Nullable CommitStep checked(Map<BufferedRecord, Throwable> violations, long now) {
        if (!violations.isEmpty()) {
            return blame(violations);
        }
        // If all refused outputs belong to one record, that record is the cause. But if the transaction was also too
        // slow, other outputs may have got no answer, and the bad one may be among them. In that case, blame the record
        // only if the producer has sent and flushed it alone.
        if (refused.size() == 1 && (slow == null || refused.containsKey(sentAlone))) {
            FailedOutput output = refused.values().iterator().next();
            return blame(Map.of(output.input(), output.cause()));
        }
        rejected = true;
        core.slowDown(transaction, Objects.requireNonNullElse(slow, Pace.Symptom.UNCLEAR), now);
        return null;
    }

    /**
     * Handles a failure in which no output was refused. If the transaction was too slow, the next one gets fewer
     * records, and perhaps more time.
     *
     * <p>Fewer records cannot help if the producer has sent and flushed one record alone, and only some of its outputs
     * have arrived in time. If the next transaction gets no more time either, there are two cases. If the record holds
     * the outputs of a whole batch, the lane transforms the records of that batch again, one by one. Otherwise the lane
     * logs that the record has too many outputs.
     */
    private @Nullable CommitStep slowDown(long now) {
        if (slow == null || core.slowDown(transaction, slow, now) || sentAlone == null || !partlyDelivered) {
            return null;
        }
        if (sentAlone.batch().size() > 1) {
            return reject(Map.of(sentAlone, cause));
        }
        findings.add(
                new OutputFinding.TooSlow(sentAlone, sentAlone.result.outputs().size()));
        return move(Stage.REPORTING, new ReportOutputs(findings));
    }

    // Handling the records that have made the transaction fail: discard their outputs, or stop the processor

    private @Nullable CommitStep blame(Map<BufferedRecord, Throwable> found) {
        rejected = true;
        return reject(found);
    }

    /**
     * Discards the outputs of these records, so that the workers can handle the records again. Some records cannot get
     * other outputs: a database has already committed their changes, or their dead letter or retry is refused and has
     * no alternative. For such a record, the processor must stop. It begins that stop before it discards anything, so
     * that no worker takes the record again.
     */
    private @Nullable CommitStep reject(Map<BufferedRecord, Throwable> found) {
        culprits = found;
        for (Map.Entry<BufferedRecord, Throwable> culprit : found.entrySet()) {
            StopReason stopReason = whyIrreplaceable(culprit.getKey(), culprit.getValue());
            if (stopReason != null) {
                return move(Stage.STOPPING, new Stop(stopReason));
            }
        }
        return discardCulprits();
    }

    private @Nullable CommitStep discardCulprits() {
        culprits.forEach((record, refusal) -> {
            if (record.result.fate() instanceof Fate.Failed fate && hasAnotherWay(record, refusal)) {
                findings.add(new OutputFinding.TooLarge(record, fate, destination(record)));
                core.tooLarge(transaction, record);
            } else {
                if (record.batch().size() > 1) {
                    findings.add(new OutputFinding.SplitBatch(record.batch(), refusal));
                }
                core.rejected(transaction, record, refusal);
            }
        });
        return findings.isEmpty() ? null : move(Stage.REPORTING, new ReportOutputs(findings));
    }

    private static boolean hasAnotherWay(BufferedRecord failed, Throwable refusal) {
        Fate fate = failed.result.fate();
        return refusal instanceof RecordTooLargeException
                && (fate instanceof Fate.Retry || failed.packing.next(fate) != null);
    }

    private static String destination(BufferedRecord failed) {
        List<ProducerRecord<byte[], byte[]>> outputs = failed.result.outputs();
        return outputs.getLast().topic();
    }

    private static @Nullable StopReason whyIrreplaceable(BufferedRecord record, Throwable refusal) {
        if (record.result.fate() instanceof Fate.Failed fate) {
            return hasAnotherWay(record, refusal) ? null : hasNoPlace(record, fate, refusal);
        }
        return record.queue.rules.usesDatabase() ? isStored(record, refusal) : null;
    }

    /**
     * Stops the processor for a retry or a dead letter that its topic cannot take. If that topic was deleted, the
     * processor does not wait a minute as for an output topic, but stops within seconds after a record needs it. It
     * stops as quickly if an output topic of a database transform was deleted.
     */
    private static StopReason hasNoPlace(BufferedRecord record, Fate.Failed fate, Throwable refusal) {
        String problem = "The " + fate.noun() + " of " + record + " cannot be written to " + destination(record) + ": ";
        if (refusal instanceof MissingTopicException) {
            return StopReasons.of(
                    Kind.CONFIGURATION, problem + "the topic does not exist. Create it again", fate.cause());
        }
        String advice = refusal instanceof RecordTooLargeException
                ? ". Increase max.message.bytes of the topic"
                : ". Change the configuration of the topic, or use another one";
        return StopReasons.of(Kind.POISON_RECORD, problem + StopReasons.withoutPeriod(refusal) + advice, fate.cause());
    }

    private static StopReason isStored(BufferedRecord record, Throwable refusal) {
        List<String> topics = record.result.outputs().stream()
                .map(ProducerRecord::topic)
                .distinct()
                .toList();
        return StopReasons.of(
                Kind.CONFIGURATION,
                "A broker has rejected an output of " + record + ": " + StopReasons.withoutPeriod(refusal)
                        + ". The database has committed the changes of this record, so it cannot become a dead letter."
                        + " Make the topics " + topics
                        + " accept the outputs. The next start sends them from the database");
    }

    private CommitStep move(Stage next, CommitStep step) {
        stage = next;
        return step;
    }

    /**
     * {@return whether the outputs of some records were discarded, so that the next transaction differs from this one}
     */
    boolean hasDiscardedOutputs() {
        return !culprits.isEmpty();
    }
}
