package io.github.kafkatxn.processor.internal.ledger.core;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The claims that one transaction writes to the ledger topic: for each input partition, the offsets of its records.
 * Decides whether the transaction may commit. Not thread-safe.
 */
public final class TransactionClaims {

    /** Why the ledger forbids the commit, and for which input partition. */
    public record Refusal(TopicPartition input, ClaimCheck check) {}

    private final Uuid id;
    private final Map<TopicPartition, Claim> claims = new LinkedHashMap<>();
    private final Map<TopicPartition, ClaimCheck> checks = new LinkedHashMap<>();

    /** @param id random; all claims of the transaction have it */
    public TransactionClaims(Uuid id) {
        this.id = id;
    }

    public Uuid id() {
        return id;
    }

    public Set<TopicPartition> inputs() {
        return Collections.unmodifiableSet(claims.keySet());
    }

    /** {@return the claim that the transaction must write for its records of this partition} */
    public Claim add(TopicPartition input, OffsetRanges records, Views views) {
        Claim claim =
                views.withView(input, view -> view.claim(id, records)).orElseGet(() -> Claim.withoutView(id, records));
        claims.put(input, claim);
        checks.put(input, ClaimCheck.UNREAD);
        return claim;
    }

    /**
     * Checks whether the ledger allows the transaction to commit its records of one input partition.
     *
     * @param offset where the claim is in the ledger; null if no broker has acknowledged it
     * @return false if the lane must read more of the ledger, and call this again
     */
    public boolean check(TopicPartition input, @Nullable Long offset, LedgerView view) {
        ClaimCheck check =
                offset == null ? ClaimCheck.UNCERTAIN : view.check(Objects.requireNonNull(claims.get(input)), offset);
        checks.put(input, check);
        return check != ClaimCheck.UNREAD;
    }

    /** {@return the most serious reason to abort the transaction; null only if the ledger allows all its records} */
    public @Nullable Refusal refusal() {
        return checks.entrySet().stream()
                .filter(entry -> entry.getValue() != ClaimCheck.CLEAR)
                .max(Map.Entry.comparingByValue())
                .map(entry -> new Refusal(entry.getKey(), entry.getValue()))
                .orElse(null);
    }
}
