package io.github.kafkatxn.contract.connection;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.contract.support.MisroutingProxy;
import io.github.kafkatxn.internal.client.ProducerInternals;
import io.github.kafkatxn.internal.client.ProducerMetadata;
import io.github.kafkatxn.internal.config.ClientSettings;
import io.github.kafkatxn.internal.config.ContextClassLoader;
import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.internal.wire.BrokerConnections;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.DisconnectException;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The single decisions behind {@link ConnectionsContract}. */
@Timeout(180)
@WithKafka
class ProducerConnectionsTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);

    @Test
    @WithKafka(transactionVersion = 1)
    void aLostRequestIsNamedAsTheReasonForANewProducer(ReferenceCluster cluster) {
        cluster.faults().on(ApiKey.END_TXN).closeAfterHandling();
        try (var producer = producer(cluster.bootstrapServers())) {
            producer.init().orElseThrow();
            Transaction<String, String> transaction =
                    producer.beginTransaction().orElseThrow();
            var _ = transaction.send(new ProducerRecord<>("out", "a"));
            transaction.commit().orElseThrow();

            TxnError refusal = producer.beginTransaction().error().orElseThrow();

            assertThat(refusal.action()).isEqualTo(Action.RECREATE);
            assertThat(refusal.message()).contains("A connection was lost", "transaction.version");
        }
    }

    @Test
    void aRecreatedProducerKeepsTheClassLoaderOfItsBuilder(ReferenceCluster cluster) {
        var first = producer(cluster.bootstrapServers());

        ContextClassLoader.with(ClassLoader.getPlatformClassLoader(), () -> {
            try (var third = first.recreate().orElseThrow().recreate().orElseThrow()) {
                assertThat(third.beginTransaction().error()).isEmpty();
            }
            return assertThat(Thread.currentThread().getContextClassLoader())
                    .isSameAs(ClassLoader.getPlatformClassLoader());
        });
    }

    @Test
    void onlyARequestOnAConnectionIsUnanswered(ReferenceCluster cluster) throws IOException {
        try (var proxy = new MisroutingProxy(cluster);
                var connections = new Connections(proxy.address(0), Optional.empty())) {
            Node broker = connections.metadata(null).brokers().iterator().next();
            cluster.faults().on(ApiKey.METADATA).closeAfterHandling();
            assertThatThrownBy(() -> connections.metadata(broker)).isInstanceOf(DisconnectException.class);
            assertThat(connections.unanswered).hasValue(1);

            proxy.advertised().get(0).die();

            assertThatThrownBy(() -> connections.metadata(broker)).hasMessageContaining("cannot be reached");
            assertThat(connections.unanswered).hasValue(1);
        }
    }

    @Test
    void withoutAProducerTheBootstrapAddressServesOnlyIfNoBrokerIsReachable(ReferenceCluster cluster)
            throws IOException {
        try (var proxy = new MisroutingProxy(cluster);
                var other = ReferenceCluster.start()) {
            var bootstrap = proxy.addAddress(InetAddress.getLoopbackAddress(), 0);
            try (var connections = new Connections(bootstrap.toString(), Optional.empty())) {
                String id = connections.metadata(null).clusterId();
                bootstrap.die();
                bootstrap.leadTo(other.bootstrapServers());
                // During the back-off of the only broker, the bootstrap address would be the only choice.
                cluster.faults().on(ApiKey.METADATA).closeAfterHandling();
                assertThatThrownBy(() -> connections.metadata(null)).isInstanceOf(DisconnectException.class);
                assertThat(connections.metadata(null).clusterId()).isEqualTo(id);

                proxy.advertised().get(0).die();

                connections.awaitOtherClusterThan(id);
            }
        }
    }

    @Test
    void theConnectionsChangeTheClusterOnlyWithTheirProducer(ReferenceCluster cluster) throws IOException {
        try (var proxy = new MisroutingProxy(cluster);
                var other = ReferenceCluster.start();
                var producer = kafkaProducer(proxy.address(0));
                var connections = new Connections(proxy.address(0), metadataOf(producer))) {
            String id = metadataOf(producer)
                    .flatMap(ProducerMetadata::cluster)
                    .orElseThrow()
                    .clusterResource()
                    .clusterId();
            MisroutingProxy.Address address = proxy.advertised().get(0);
            address.leadTo(other.bootstrapServers());
            assertThatThrownBy(() -> connections.metadata(null))
                    .hasMessageContaining("but the producer uses the cluster " + id);

            address.die();
            address.leadTo(other.bootstrapServers());

            connections.awaitOtherClusterThan(id);
        }
    }

    @Test
    @WithKafka(nodes = 2)
    void aFrozenBrokerDoesNotHoldARequestForAnyBroker(ReferenceCluster cluster) {
        try (var producer = kafkaProducer(cluster.bootstrapServers());
                var connections = new Connections(cluster.bootstrapServers(), metadataOf(producer))) {
            FaultRule frozen = cluster.faults()
                    .on(ApiKey.API_VERSIONS)
                    .clientId("producer-own")
                    .hold();

            assertThat(connections.metadata(null).brokers()).hasSize(2);
            assertThat(frozen.hits()).isOne();
        }
    }

    private static TransactionalProducer<String, String> producer(String servers) {
        var settings = ProducerSettings.builder()
                .bootstrapServers(servers)
                .transactionalId("id")
                .build();
        return TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new);
    }

    private static KafkaProducer<String, String> kafkaProducer(String servers) {
        Map<String, Object> config = Map.of("bootstrap.servers", servers, "transactional.id", "id");
        var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        producer.initTransactions();
        return producer;
    }

    private static Optional<ProducerMetadata> metadataOf(KafkaProducer<?, ?> producer) {
        return ProducerInternals.of(producer).orElseThrow().metadata();
    }

    private static final class Connections implements AutoCloseable {
        final AtomicInteger unanswered = new AtomicInteger();
        private final BrokerConnections connections;

        Connections(String servers, Optional<ProducerMetadata> producer) {
            Map<String, Object> config =
                    Map.of("bootstrap.servers", servers, "transactional.id", "own", "request.timeout.ms", 60_000);
            connections = BrokerConnections.open(BrokerConnections.config(ClientSettings.of(config)), producer);
        }

        MetadataResponse metadata(Node node) {
            var request = new MetadataRequest.Builder(List.of(), false);
            return (MetadataResponse) connections
                    .send(node, request, Deadline.in(LIMIT), unanswered::incrementAndGet)
                    .responseBody();
        }

        void awaitOtherClusterThan(String id) {
            eventually("the other cluster")
                    .ignoreException(DisconnectException.class)
                    .until(() -> !metadata(null).clusterId().equals(id));
        }

        @Override
        public void close() {
            connections.close(Deadline.in(LIMIT));
        }
    }
}
