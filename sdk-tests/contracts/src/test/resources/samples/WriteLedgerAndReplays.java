import io.github.kafkatxn.cluster.*;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.deadletter.*;
import io.github.kafkatxn.processor.*;
import java.nio.file.*;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.common.serialization.*;
import org.awaitility.Awaitility;

/**
 * Writes a sample of a ledger, replays and blamed retries, such as {@code 239357a2}, with the jars on the class path.
 * Run {@code java -cp CLASS_PATH WriteLedgerAndReplays.java FOLDER}, with a new folder. The class path needs the
 * released {@code kafka-txn-sdk} and {@code kafka-txn-test} with their dependencies, and Awaitility.
 *
 * <p>The sample is the archive of a cluster with two groups, which {@code ReleasedLedgerAndReplaysTest} reads:
 *
 * <ul>
 *   <li>The share group {@code workers} has four records in {@code jobs}: one is acknowledged, one is a dead letter
 *       whose replay waits in {@code jobs-replay}, one has a committed claim in {@code ledger-jobs} but no
 *       acknowledgement, and one is new.
 *   <li>{@code shop} has three open retries in {@code orders-retry}, each with the header {@code own-failure} for an
 *       {@code IllegalStateException}.
 * </ul>
 */
public class WriteLedgerAndReplays {
    static final Duration TIMEOUT = Duration.ofMinutes(1);

    public static void main(String[] args) throws Exception {
        Path folder = Path.of(args[0]);
        Awaitility.setDefaultTimeout(TIMEOUT);
        try (var kafka = ReferenceCluster.start(ClusterSettings.builder().nodes(1).data(folder).build())) {
            kafka.createTopics("jobs:1", "results:1", "orders:1");
            leaveClaimAndReplay(kafka);
            leaveBlamedRetries(kafka);
        }
        Files.delete(folder.resolve("kafka-txn-cluster.data.lock"));
    }

    static void leaveClaimAndReplay(ReferenceCluster kafka) {
        kafka.configureShareGroup("workers");
        var processor = ShareProcessor.builder(kafka.bootstrapServers(), "workers")
                .on(topic("jobs"), (job, outputs) -> {
                    if (job.value().equals("replayed")) {
                        throw new RejectedRecordException("a bad job");
                    }
                    outputs.send(topic("results"), job.key(), job.value());
                })
                .deadLetterTopic("jobs-dead")
                .replayTopic("jobs-replay")
                .ledgerTopicPrefix("ledger-")
                .build();
        try (processor) {
            processor.createTopics(TIMEOUT);
            processor.start();
            kafka.produce("jobs", "k", "acknowledged");
            kafka.produce("jobs", "k", "replayed");
            kafka.awaitLagZero("workers", "jobs");
            var lost = kafka.faults().on(ApiKey.SHARE_ACKNOWLEDGE).everyTime().closeBeforeHandling();
            kafka.produce("jobs", "k", "claimed");
            Awaitility.await().until(() -> kafka.records("results").size() == 2);
            lost.awaitHit();
        }
        kafka.produce("jobs", "k", "new");
        processor.deadLetters().build().replay(LetterFilter.all());
    }

    static void leaveBlamedRetries(ReferenceCluster kafka) {
        List.of("a", "b", "c").forEach(order -> kafka.produce("orders", order, order));
        try (var processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "shop")
                .on(topic("orders"), (order, outputs) -> {
                    throw new IllegalStateException("a bad order");
                })
                .retryTopic("orders-retry", Duration.ofHours(1))
                .countRetryMoves()
                .maxDeadLettersInARow(10)
                .deadLetterTopic("orders-dead")
                .build()) {
            processor.createTopics(TIMEOUT);
            processor.start();
            Awaitility.await().until(() -> kafka.records("orders-retry").size() == 3);
        }
    }

    static Topic<String, String> topic(String name) {
        return Topic.of(name, Serdes::String, Serdes::String);
    }
}
