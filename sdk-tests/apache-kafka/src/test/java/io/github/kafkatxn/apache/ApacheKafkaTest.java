package io.github.kafkatxn.apache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("exhaustive")
class ApacheKafkaTest {

    @Test
    void clientsProduceAndConsume() throws Exception {
        ApacheKafka kafka = ApacheKafka.shared(2);
        TestClients.createTopic(kafka, "orders");

        TestClients.produce(Map.of("bootstrap.servers", kafka.bootstrapServers()), "orders", "a", "b", "c");

        assertThat(TestClients.consume(kafka.adminConfig(), "orders", 3)).containsExactly("a", "b", "c");
        assertThat(kafka.leader("orders", 0)).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void clusterFinalizesTheChosenTransactionVersion(int level) throws Exception {
        ApacheKafka kafka = ApacheKafka.shared(level);

        assertThat(finalizedTransactionVersion(kafka)).isEqualTo((short) level);
        assertThat(ApacheKafka.shared(level)).isSameAs(kafka);
    }

    @Test
    void singleBrokerIsTheCoordinator() throws Exception {
        ApacheKafka kafka = ApacheKafka.shared(2);
        TestClients.createTopic(kafka, "coordinated");
        TestClients.produce(kafka.adminConfig(), "coordinated", "a");

        assertThat(kafka.transactionCoordinator("tx-coordinated")).isEqualTo(1);
        assertThat(kafka.groupCoordinator("group")).isEqualTo(1);
        assertThat(kafka.brokerIds()).containsExactly(1);
    }

    @Test
    void unknownTopicPartitionBrokerAndUserAreRefused() throws Exception {
        ApacheKafka kafka = ApacheKafka.shared(2);
        TestClients.createTopic(kafka, "single");

        assertThatThrownBy(() -> kafka.leader("nowhere", 0)).isInstanceOf(UnknownTopicOrPartitionException.class);
        assertThatThrownBy(() -> kafka.leader("single", 1))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("partition 1 of single: it must be from 0 to 0");
        assertThatThrownBy(() -> kafka.kill(2))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("broker 2: it must be one of [1]");
        assertThatThrownBy(() -> kafka.clientConfig("alice"))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("authorization()");
    }

    private static short finalizedTransactionVersion(ApacheKafka kafka) throws Exception {
        try (Admin admin = Admin.create(kafka.adminConfig())) {
            var features = admin.describeFeatures().featureMetadata().get(60, TimeUnit.SECONDS);
            return List.copyOf(features.finalizedFeatures().entrySet()).stream()
                    .filter(feature -> feature.getKey().equals("transaction.version"))
                    .findFirst()
                    .orElseThrow()
                    .getValue()
                    .maxVersionLevel();
        }
    }

    /** Nested, so that these tests run in the same JVM and share its broker. */
    @Nested
    class ThroughTheRelay {
        private final ApacheKafka kafka = ApacheKafka.shared(2);

        @Test
        void clientWaitsUntilTheHeldResponseIsReleased() throws Exception {
            try (Admin held = admin("held");
                    Admin free = admin("free")) {
                CompletableFuture<String> id;
                try (HeldResponses responses = kafka.relay().holdResponses(ApiKeys.DESCRIBE_CLUSTER, "held")) {
                    id = held.describeCluster().clusterId().toCompletionStage().toCompletableFuture();
                    responses.await();
                    assertThat(free.describeCluster().clusterId().get()).isNotBlank();
                    assertThat(id).isNotDone();
                }
                assertThat(id.get())
                        .isEqualTo(free.describeCluster().clusterId().get());
                assertThat(held.describeCluster().clusterId().get()).isEqualTo(id.get());
            }
        }

        @Test
        void metadataNamesTheRelayInsteadOfTheBroker() throws Exception {
            try (Admin admin = admin("any")) {
                assertThat(admin.describeCluster().nodes().get())
                        .hasSize(1)
                        .allSatisfy(node -> assertThat(node.host() + ":" + node.port())
                                .isEqualTo(kafka.relayedConfig().get("bootstrap.servers")));
            }
        }

        @Test
        void relayWithAuthorizationIsRefused() {
            assertThatThrownBy(() ->
                            ApacheKafka.builder().relayed().authorization().build())
                    .hasMessage("relayed() or zones() cannot be used together with authorization() or user()");
        }

        private Admin admin(String clientId) {
            Map<String, Object> config = new HashMap<>(kafka.relayedConfig());
            config.put("client.id", clientId);
            return Admin.create(config);
        }
    }
}
