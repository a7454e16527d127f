package io.github.kafkatxn.processor;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.processor.internal.cluster.AdminQueries;
import io.github.kafkatxn.processor.internal.settings.Settings;
import io.github.kafkatxn.processor.internal.shell.Clock;
import io.github.kafkatxn.processor.internal.shell.StopSignal;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Test;

class AdminQueriesTest {
    private static final TopicPartition PARTITION = new TopicPartition("in", 0);

    /** With {@code auto.offset.reset=by_duration}, the thread of the admin client sends a second request. */
    @Test
    void closeReturnsWhileACallbackUsesTheClient() {
        Settings settings = Settings.of(ExactlyOnceProcessor.builder("localhost:1", "group")
                .on(Topic.of("in", Serdes::String, Serdes::String), (record, outputs) -> {})
                .options);
        Clock clock = Clock.system();
        AdminQueries queries = new AdminQueries(settings, new StopSignal(Duration.ofSeconds(1), clock), clock);
        CompletableFuture<?> callback = Objects.requireNonNull(
                        queries.offsets(Set.of(PARTITION), OffsetSpec.latest(), IsolationLevel.READ_COMMITTED)
                                .get(PARTITION))
                .handle((offset, failure) -> queries.client());

        assertThat(CompletableFuture.runAsync(queries::close)).succeedsWithin(Duration.ofSeconds(30));
        assertThat(callback).isDone();
    }
}
