import io.github.kafkatxn.cluster.*;
import io.github.kafkatxn.deadletter.*;
import io.github.kafkatxn.processor.*;
import java.nio.file.*;
import java.time.Duration;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;
import org.awaitility.Awaitility;

/**
 * Writes a sample with the dead letter of a misplaced replay, such as {@code foreign-letter-1}, with the jars on the
 * class path. Run {@code java -cp CLASS_PATH WriteForeignLetter.java FOLDER}, with a new folder. The class path needs
 * the released {@code kafka-txn-sdk} and {@code kafka-txn-test} with their dependencies, and Awaitility.
 *
 * <p>The sample is the archive of a cluster whose group {@code shop} reads the pattern {@code orders-.+}.
 * {@code StoredForeignLetterTest} reads it. The topic {@code dead} has three dead letters:
 *
 * <ul>
 *   <li>Offset 0 is that of a record in {@code orders-a}; it was replayed into the input {@code orders-b} by mistake.
 *   <li>Offset 1 is that of this replay, with the header {@code kafkatxn.dead-letter.foreign}.
 *   <li>Offset 2 is that of an ordinary record in {@code orders-b}.
 * </ul>
 */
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
