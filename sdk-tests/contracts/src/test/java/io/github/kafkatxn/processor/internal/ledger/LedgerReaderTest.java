package io.github.kafkatxn.processor.internal.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.processor.internal.cluster.AdminQueries;
import io.github.kafkatxn.processor.internal.ledger.core.LedgerView;
import io.github.kafkatxn.processor.internal.settings.Options;
import io.github.kafkatxn.processor.internal.settings.Settings;
import io.github.kafkatxn.processor.internal.settings.TopicTransform;
import io.github.kafkatxn.processor.internal.shell.Clock;
import io.github.kafkatxn.processor.internal.shell.StopSignal;
import java.time.Duration;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Test;

class LedgerReaderTest {
    private static final TopicPartition SLOW = new TopicPartition("jobs", 0);
    private static final TopicPartition UNUSED = new TopicPartition("jobs", 1);

    private static final class SkippingClock implements Clock {
        private final Clock system = Clock.system();
        volatile Duration skipped = Duration.ZERO;

        @Override
        public long nanos() {
            return system.nanos() + skipped.toNanos();
        }

        @Override
        public long epochMillis() {
            return system.epochMillis() + skipped.toMillis();
        }
    }

    /** Otherwise no claim of a group with only slow transforms has a cut, and its ledger is never trimmed. */
    @Test
    @WithKafka
    void aViewOutlastsASlowTransformAndAnUnusedOneIsForgotten(ReferenceCluster kafka) {
        kafka.createTopics("jobs:2", "ledger-jobs:2");
        Settings settings = settings(kafka);
        SkippingClock clock = new SkippingClock();
        StopSignal stop = new StopSignal(settings.shutdownTimeout, clock);
        try (AdminQueries cluster = new AdminQueries(settings, stop)) {
            LedgerReader reader = new Ledgers(settings, cluster, stop, clock).newReader("reader", () -> false);
            reader.polled(Set.of(SLOW, UNUSED));
            reader.readToEnd(Set.of(SLOW, UNUSED), LedgerView::position);
            reader.polled(Set.of(SLOW));

            clock.skipped = Duration.ofHours(1);
            reader.forgetIdle();
            reader.close();

            assertThat(Set.of(SLOW, UNUSED)).filteredOn(reader::hasView).containsExactly(SLOW);
        }
    }

    private static Settings settings(ReferenceCluster kafka) {
        Options options = new Options("workers", true);
        options.consumerProperties.put("bootstrap.servers", kafka.bootstrapServers());
        options.producerProperties.put("bootstrap.servers", kafka.bootstrapServers());
        Topic<String, String> jobs = Topic.of("jobs", Serdes::String, Serdes::String);
        options.routes.put(jobs.name(), new TopicTransform<>(jobs, (job, outputs) -> {}, null, null));
        options.deadLetterTopic = "jobs-dead";
        options.ledgerTopicPrefix = "ledger-";
        return Settings.of(options);
    }
}
