package io.github.kafkatxn.share.internal.consumer;

import io.github.kafkatxn.share.ShareAcknowledgements;
import java.lang.invoke.MethodHandles;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Converts between {@link ShareAcknowledgements} and their contents, which no public signature may name. */
public final class AcknowledgementsAccess {
    private static volatile @Nullable Accessor accessor;

    /** Reaches the private members of {@link ShareAcknowledgements}. */
    public interface Accessor {
        ShareAcknowledgements wrap(TakenAcknowledgements contents);

        TakenAcknowledgements contents(ShareAcknowledgements acknowledgements);
    }

    private AcknowledgementsAccess() {}

    /** {@link ShareAcknowledgements} calls this when its class is initialised. */
    public static void register(Accessor ofAcknowledgements) {
        accessor = ofAcknowledgements;
    }

    public static TakenAcknowledgements contents(ShareAcknowledgements acknowledgements) {
        return Objects.requireNonNull(accessor).contents(acknowledgements);
    }

    static ShareAcknowledgements wrap(TakenAcknowledgements contents) {
        try {
            MethodHandles.lookup().ensureInitialized(ShareAcknowledgements.class);
        } catch (IllegalAccessException e) {
            throw new LinkageError("the class is public", e);
        }
        return Objects.requireNonNull(accessor).wrap(contents);
    }
}
