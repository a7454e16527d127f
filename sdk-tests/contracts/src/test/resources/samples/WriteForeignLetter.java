import io.github.kafkatxn.cluster.*;
import io.github.kafkatxn.deadletter.*;
import io.github.kafkatxn.processor.*;
import java.nio.file.*;
import java.time.Duration;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;
import org.awaitility.Awaitility;

/** Writes a sample with the letter of a misplaced replay, with the jars on the class path. Argument: a new folder. */
public class WriteForeignLetter {
    static final Duration TIMEOUT = Duration.ofMinutes(1);

    public static void main(String[] args) throws Exception {
        Path folder = Path.of(args[0]);
        Awaitility.setDefaultTimeout(TIMEOUT);
        try (var kafka = ReferenceCluster.start(ClusterSettings.builder().nodes(1).data(folder).build())) {
            kafka.createTopics("orders-a:1", "orders-b:1");
            try (var processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "shop")
                    .on(Topic.matching("orders-.+", Serdes::String, Serdes::String), (order, outputs) -> {
                        throw new RejectedRecordException("a bad order");
                    })
                    .deadLetterTopic("dead")
                    .replayTopic("replay")
                    .build()) {
                processor.createTopics(TIMEOUT);
                processor.start();
                kafka.produce("orders-a", "k", "misplaced");
                Awaitility.await().until(() -> kafka.records("dead").size() == 1);
                processor.deadLetters().replayTopic("orders-b").build().replay(LetterFilter.all());
                Awaitility.await()
                        .until(() -> processor.deadLetter(new TopicPartition("orders-b", 0), 0)
                                != DeadLetterResult.NOT_BLOCKING);
                kafka.produce("orders-b", "k", "ordinary");
                kafka.awaitLagZero("shop", "orders-a", "orders-b");
            }
        }
        Files.delete(folder.resolve("kafka-txn-cluster.data.lock"));
    }
}
