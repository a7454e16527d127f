package io.github.kafkatxn.processor.internal.ledger.core;

import java.util.Optional;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** The views of a lane, by input partition. A view can disappear or be replaced between two calls. */
public interface Views {
    /** Uses the view of a partition, if there is one. Sends no request. */
    <T> Optional<T> withView(TopicPartition input, Function<LedgerView, @Nullable T> use);
}
