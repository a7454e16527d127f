package io.github.kafkatxn.loop;

import io.github.kafkatxn.producer.TransactionListener.OffsetsPath;
import java.util.Optional;

/**
 * The contents of the transaction that one call of {@link TransactionalLoop#transact} has committed.
 *
 * @param inputs the number of input records; 0 if none arrived in time, so that the loop began no transaction
 * @param outputs the number of output records
 * @param offsetsPath how the loop sent the offsets (KIP-1319); empty without inputs, and in a share group
 */
public record Committed(int inputs, long outputs, Optional<OffsetsPath> offsetsPath) {
    static final Committed NOTHING = new Committed(0, 0, Optional.empty());
}
