package io.github.kafkatxn.processor.internal.ledger.core;

import java.util.Optional;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * The claims that a lane has read from the ledger topic, as one {@link LedgerView} for each input partition. A view can
 * disappear or be replaced between two calls, for example after old claims were deleted.
 */
public interface Views {
    /**
     * Applies a function to what the lane has read for this input partition. The result is empty if the lane has no
     * view of it. Sends no request.
     */
    <T> Optional<T> withView(TopicPartition input, Function<LedgerView, @Nullable T> use);
}
