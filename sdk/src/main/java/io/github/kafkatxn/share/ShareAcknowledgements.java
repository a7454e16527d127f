package io.github.kafkatxn.share;

import io.github.kafkatxn.share.internal.consumer.AcknowledgementsAccess;
import io.github.kafkatxn.share.internal.consumer.TakenAcknowledgements;

/**
 * Acknowledgements of a share consumer for a transaction (KIP-1289).
 * {@link TransactionalShareConsumer#acknowledgementsForTransaction()} creates them.
 *
 * <p>Thread-safe. After an abort, you can send the same object and all its outputs in the next transaction while the
 * acquisition locks of its records are valid. Or return the records to the consumer with
 * {@link TransactionalShareConsumer#takeBack}.
 */
public final class ShareAcknowledgements {
    static {
        AcknowledgementsAccess.register(new AcknowledgementsAccess.Accessor() {
            @Override
            public ShareAcknowledgements wrap(TakenAcknowledgements contents) {
                return new ShareAcknowledgements(contents);
            }

            @Override
            public TakenAcknowledgements contents(ShareAcknowledgements acknowledgements) {
                return acknowledgements.contents;
            }
        });
    }

    private final TakenAcknowledgements contents;

    private ShareAcknowledgements(TakenAcknowledgements contents) {
        this.contents = contents;
    }

    /** {@return the number of acknowledged records, without gaps} */
    public int records() {
        return contents.records();
    }

    /** {@return whether there is no acknowledgement} */
    public boolean isEmpty() {
        return contents.isEmpty();
    }

    @Override
    public String toString() {
        return contents.batches().toString();
    }
}
