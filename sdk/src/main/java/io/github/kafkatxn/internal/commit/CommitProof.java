package io.github.kafkatxn.internal.commit;

import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.NotCoordinatorException;
import org.jspecify.annotations.Nullable;

/**
 * Decides what the offsets of a group prove about one transaction that has ended after its commit was sent. The client
 * repeats requests by itself, so even a refusal may follow a commit whose response was lost.
 *
 * <p>If any broker has the offsets of the transaction, it was committed. Other offsets prove nothing, because a former
 * coordinator may have missed the commit. Only a write proves that a broker still leads. So the member writes offsets
 * again, aborts this probe, and asks the broker that has acknowledged it. Not thread-safe.
 */
public final class CommitProof {
    /** After this many, the group has lost offsets, and no later answer can show the outcome. */
    private static final int MAX_CONTRADICTIONS = 3;

    /**
     * A partition of the transaction that the member has owned ever since. Another owner could commit the same offset.
     *
     * @param sent the offset in the transaction. With records, the group has never had it before
     * @param committedBefore the last offset that the member has committed in this assignment, or -1
     */
    public record Witness(TopicPartition partition, OffsetAndMetadata sent, long committedBefore) {}

    /** The meaning of one answer. */
    public enum Finding {
        COMMITTED,
        NOT_COMMITTED,
        NEEDS_PROBE,
        /** The broker lacks an earlier commit of the member, so it may lack this one too. Probe and ask again. */
        CONTRADICTED,
        /** The member must stop. */
        OFFSETS_LOST
    }

    private final String owner;
    private final boolean hasRecords;
    private int contradictions;
    private String contradiction = "";

    /** The owner is "processor", "loop" or "producer", for the messages. */
    public CommitProof(String owner, boolean hasRecords) {
        this.owner = owner;
        this.hasRecords = hasRecords;
    }

    /**
     * Judges the stable offsets that a broker has returned.
     *
     * @param probed whether this broker has just acknowledged a probe
     */
    public Finding judge(List<Witness> witnesses, Map<TopicPartition, OffsetAndMetadata> offsets, boolean probed) {
        if (matches(witnesses, offsets)) {
            return Finding.COMMITTED;
        }
        if (!hasRecords) {
            // Offsets alone can always be committed again, so they need no proof.
            return Finding.NOT_COMMITTED;
        }
        if (!probed) {
            return Finding.NEEDS_PROBE;
        }
        for (Witness witness : witnesses) {
            OffsetAndMetadata ofGroup = offsets.get(witness.partition);
            if ((ofGroup == null ? -1 : ofGroup.offset()) < witness.committedBefore) {
                return contradicted(witness.partition, ofGroup, witness.committedBefore);
            }
        }
        return Finding.NOT_COMMITTED;
    }

    /**
     * The broker that has acknowledged the last offsets of the member lacks an earlier commit of that member.
     *
     * @return {@link Finding#CONTRADICTED} or {@link Finding#OFFSETS_LOST}
     */
    public Finding contradicted(TopicPartition partition, @Nullable OffsetAndMetadata ofGroup, long committedBefore) {
        contradiction = "the group coordinator reports "
                + (ofGroup == null ? "no offset" : "offset " + ofGroup.offset()) + " for " + partition
                + ", although this " + owner + " has committed offset " + committedBefore;
        return ++contradictions < MAX_CONTRADICTIONS ? Finding.CONTRADICTED : Finding.OFFSETS_LOST;
    }

    private boolean matches(List<Witness> witnesses, Map<TopicPartition, OffsetAndMetadata> offsets) {
        boolean equal = false;
        for (Witness witness : witnesses) {
            OffsetAndMetadata ofGroup = offsets.get(witness.partition);
            // The deletion of a topic also removes its offsets, so a missing one says nothing about the records.
            if (ofGroup == null
                    ? !hasRecords
                    : ofGroup.offset() != witness.sent.offset()
                            || !ofGroup.metadata().startsWith(witness.sent.metadata())) {
                return false;
            }
            equal |= ofGroup != null;
        }
        return equal;
    }

    /** {@return the temporary failure after {@link Finding#CONTRADICTED}} */
    public NotCoordinatorException contradiction() {
        return new NotCoordinatorException(contradiction);
    }

    /**
     * {@return the problem after {@link Finding#OFFSETS_LOST}}
     *
     * <p>The coordinator has then answered three times with offsets below those of an earlier commit. The member cannot
     * tell whether to send the outputs again, so it stops.
     */
    public String lostOffsets() {
        return "Cannot tell whether a transaction was committed: " + contradiction
                + ". The brokers have lost offsets, for example in an unclean leader election";
    }
}
