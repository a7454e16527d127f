package io.github.kafkatxn.contract.environment;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.OWN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.github.kafkatxn.apache.ApacheKafka;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.contract.processor.ProcessorContracts;
import io.github.kafkatxn.contract.producer.ProducerContracts;
import io.github.kafkatxn.contract.promise.PromiseContracts;
import io.github.kafkatxn.contract.support.ApacheKafkaTarget;
import io.github.kafkatxn.contract.support.Calls;
import io.github.kafkatxn.contract.support.ClusterProbe;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.internal.config.ClientSettings;
import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.internal.wire.BrokerConnections;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionListener.OffsetsPath;
import io.github.kafkatxn.producer.TransactionalProducer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;

/**
 * Runs the contracts on older releases of Apache Kafka, if their jars have been downloaded. Their coordinators accept
 * offsets only by topic name. Each release has a class of its own, so that they can run at the same time.
 */
@TestInstance(Lifecycle.PER_CLASS)
@OnCluster(OWN)
abstract class OlderKafkaContracts {
    @AutoClose
    final ApacheKafkaTarget target;

    private final int offsetsVersion;
    private final OffsetsPath offsetsPath;

    OlderKafkaContracts(String version, int transactionVersion, int offsetsVersion, OffsetsPath offsetsPath) {
        this.offsetsVersion = offsetsVersion;
        this.offsetsPath = offsetsPath;
        Path libs = Path.of("..", "apache-kafka", "jars", "target", "libs-" + version);
        assumeTrue(
                Files.isDirectory(libs),
                () -> "no broker " + version + " in " + libs
                        + "; this fetches it: mvn -q -pl sdk-tests/apache-kafka/jars"
                        + " generate-resources -Dkafka.version=" + version + " -Dbroker.libs=libs-" + version);
        ApacheKafka kafka = ApacheKafka.builder()
                .libs(libs)
                .transactionVersion(transactionVersion)
                .quickStart()
                .relayed()
                .longBrokerSessionTimeout()
                .start();
        // Kafka 3 has the consumer protocol only as a preview, with which a commit can hang forever (KAFKA-17877).
        boolean hasConsumerProtocol = !version.startsWith("3.");
        target = new ApacheKafkaTarget(kafka, transactionVersion, null, hasConsumerProtocol);
    }

    /** The producer uses the highest version that the release supports, and reports the path. */
    @Test
    void offsetsAreSentInTheVersionOfTheRelease() {
        TopicPartition in = new TopicPartition("in", 0);
        ProducerSettings settings = ProducerSettings.builder()
                .properties(target.clientConfig())
                .transactionalId("offsets")
                .build();
        try (ClusterProbe probe = new ClusterProbe(target);
                TransactionalProducer<String, String> producer =
                        TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new)) {
            probe.createTopic(in.topic(), 1);
            producer.init().orElseThrow();
            Transaction<String, String> transaction =
                    producer.beginTransaction().orElseThrow();
            transaction
                    .sendOffsetsToTransaction(
                            Map.of(in, new OffsetAndMetadata(5)), Calls.groupMetadata("group", -1, ""))
                    .orElseThrow();
            transaction.commit().orElseThrow();

            assertThat(highestVersion(settings)).isEqualTo(offsetsVersion);
            assertThat(transaction.offsetsPath()).contains(offsetsPath);
            probe.awaitCommittedOffset("group", in, 5);
        }
    }

    private static int highestVersion(ProducerSettings settings) {
        Deadline deadline = Deadline.in(Duration.ofSeconds(20));
        BrokerConnections connections =
                BrokerConnections.open(BrokerConnections.config(ClientSettings.of(settings.properties())));
        try {
            ApiVersionsResponse answer = (ApiVersionsResponse) connections
                    .send(null, new ApiVersionsRequest.Builder(), deadline)
                    .responseBody();
            return answer.apiVersion(ApiKey.TXN_OFFSET_COMMIT.id()).maxVersion();
        } finally {
            connections.close(deadline);
        }
    }

    @Nested
    class Producer extends ProducerContracts {}

    @Nested
    class Processor extends ProcessorContracts {}

    @Nested
    class Promises extends PromiseContracts {}
}
