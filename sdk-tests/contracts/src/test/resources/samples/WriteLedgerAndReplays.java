import io.github.kafkatxn.cluster.*;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.deadletter.*;
import io.github.kafkatxn.processor.*;
import java.nio.file.*;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.common.serialization.*;
import org.awaitility.Awaitility;

/** Writes a sample of a ledger, replays and blamed retries with the jars on the class path. Argument: a new folder. */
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
