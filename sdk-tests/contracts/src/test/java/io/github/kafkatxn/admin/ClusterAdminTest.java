package io.github.kafkatxn.admin;

import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.internal.admin.Answer;
import io.github.kafkatxn.internal.admin.Answer.Kind;
import io.github.kafkatxn.internal.admin.ClusterAdmin;
import io.github.kafkatxn.internal.config.ClientSettings;
import io.github.kafkatxn.internal.time.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The answers of the internal package that asks the cluster. */
class ClusterAdminTest {
    private static final TopicPartition IN = new TopicPartition("in", 0);

    @AutoClose
    private final ReferenceCluster kafka =
            ReferenceCluster.start(ClusterSettings.builder().nodes(3).build());

    @AutoClose
    private final ClusterAdmin admin =
            ClusterAdmin.open(ClientSettings.of(Map.of("bootstrap.servers", kafka.bootstrapServers())));

    private final Deadline deadline = Deadline.in(Duration.ofSeconds(60));

    @Test
    void eachPartitionHasItsOwnAnswer() {
        kafka.createTopics("in:1");
        kafka.produce("in", "k", "v");
        var missing = new TopicPartition("missing", 0);
        var invalid = new TopicPartition("not valid", 0);
        var beyond = new TopicPartition("in", 1);

        var ends = admin.topics()
                .offsets(
                        List.of(missing, invalid, beyond, IN),
                        OffsetSpec.latest(),
                        IsolationLevel.READ_COMMITTED,
                        deadline);

        assertThat(ends.values()).isEqualTo(Map.of(IN, 1L));
        assertThat(ends.of(missing).kind()).isEqualTo(Kind.MISSING);
        assertThat(ends.of(invalid).kind()).isIn(Kind.REFUSED, Kind.MISSING);
        assertThat(ends.of(beyond).kind()).isEqualTo(Kind.UNAVAILABLE);
    }

    @Test
    void aMissingAclIsNotAllowed() {
        kafka.faults().on(ApiKey.DESCRIBE_CONFIGS).everyTime().answerWith(Errors.GROUP_AUTHORIZATION_FAILED);

        assertThat(admin.groups().config("g", deadline).kind()).isEqualTo(Kind.NOT_ALLOWED);
    }

    @Test
    @SuppressWarnings("removal") // The group has no members.
    void anOffsetIsUnavailableWhileItsTransactionIsOpen() {
        kafka.createTopics("in:2");
        var other = new TopicPartition("in", 1);
        Map<String, Object> properties = Map.of("bootstrap.servers", kafka.bootstrapServers(), "transactional.id", "t");
        try (var producer = new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.sendOffsetsToTransaction(Map.of(IN, new OffsetAndMetadata(7)), new ConsumerGroupMetadata("g"));

            var open = admin.groups().stableOffsets("g", List.of(IN, other), deadline);
            assertThat(open.of(IN).kind()).isEqualTo(Kind.UNAVAILABLE);
            assertThat(open.of(other).get()).isEmpty();

            producer.commitTransaction();
        }
        Answer<Optional<OffsetAndMetadata>> committed = admin.repeat(
                deadline,
                () -> admin.groups().stableOffsets("g", List.of(IN), deadline).of(IN),
                Kind.UNAVAILABLE);
        assertThat(committed.get().map(OffsetAndMetadata::offset)).contains(7L);
    }

    /** The thread of the admin client asks the second question of a chain. */
    @Test
    void closeReturnsWhileACallbackAsksAgain() {
        kafka.runningNodes().forEach(kafka::pauseNode);
        CompletableFuture<?> callback = admin.topics()
                .describe("in", deadline)
                .future()
                .handle((topic, failure) -> admin.topics().names(deadline));

        assertThat(CompletableFuture.runAsync(admin::close, OWN_THREAD)).succeedsWithin(Duration.ofSeconds(30));
        assertThat(callback).isDone();
        kafka.runningNodes().forEach(kafka::resumeNode);
    }
}
