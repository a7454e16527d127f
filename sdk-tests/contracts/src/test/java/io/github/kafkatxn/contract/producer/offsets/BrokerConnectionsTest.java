package io.github.kafkatxn.contract.producer.offsets;

import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.internal.config.ClientSettings;
import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.internal.wire.BrokerConnections;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.DisconnectException;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Connections that cannot be opened, that several threads use, or that must authenticate again. */
@Timeout(180)
@WithKafka
class BrokerConnectionsTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);

    /** The caller can then look for a new coordinator instead of waiting for the old one. */
    @Test
    void anUnreachableNodeIsReportedAtOnce(ReferenceCluster cluster) {
        withConnections(
                cluster,
                Map.of(),
                connections -> assertThatThrownBy(
                                () -> requestMetadata(connections, new Node(7, "255.255.255.255", 9092)))
                        .isInstanceOf(DisconnectException.class)
                        .hasMessageContaining("cannot be reached"));
    }

    @Test
    @WithKafka(nodes = 2)
    void aRequestWithoutAnswerDoesNotBlockRequestsToOtherNodes(ReferenceCluster cluster) {
        withConnections(cluster, Map.of(), connections -> {
            List<Node> nodes = nodes(connections);
            nodes.forEach(node -> requestMetadata(connections, node));
            FaultRule held = cluster.faults().on(ApiKey.METADATA).hold();
            CompletableFuture<Void> waiting =
                    CompletableFuture.runAsync(() -> requestMetadata(connections, nodes.get(0)), OWN_THREAD);
            held.awaitHit();
            requestMetadata(connections, nodes.get(1));

            assertThat(waiting).isNotDone();
            held.release();
            waiting.join();
        });
    }

    /** A callback handler may block. It is called again when the SASL session expires. */
    @Test
    void onlyTheNetworkThreadAuthenticates() {
        ClusterSettings settings =
                ClusterSettings.builder().superUser("user", "secret").build();
        Map<String, Object> login = Map.of(
                "security.protocol",
                "SASL_PLAINTEXT",
                "sasl.mechanism",
                "PLAIN",
                "sasl.jaas.config",
                PlainLoginModule.class.getName() + " required username=\"user\" password=\"secret\";",
                "sasl.client.callback.handler.class",
                ThreadRecordingCallbackHandler.class.getName());
        try (ReferenceCluster cluster = ReferenceCluster.start(settings)) {
            FaultRule shortSession = cluster.faults()
                    .on(ApiKey.SASL_AUTHENTICATE)
                    .clientId("producer-id")
                    .onCall(2)
                    .changeAnswer(SaslAuthenticateResponseData.class, answer -> answer.setSessionLifetimeMs(300));
            withConnections(cluster, login, connections -> {
                Node node = node(connections);
                // The reference cluster rejects the authentication after the session has expired.
                assertThatThrownBy(() -> {
                            while (true) {
                                requestMetadata(connections, node);
                            }
                        })
                        .isInstanceOf(RuntimeException.class);
            });

            assertThat(shortSession.hits()).isOne();
            assertThat(ThreadRecordingCallbackHandler.THREADS)
                    .hasSizeGreaterThan(2)
                    .containsOnly(BrokerConnections.THREAD + "producer-id");
        }
    }

    /** Records the threads that authenticate. */
    public static final class ThreadRecordingCallbackHandler implements AuthenticateCallbackHandler {
        static final ConcurrentLinkedQueue<String> THREADS = new ConcurrentLinkedQueue<>();

        @Override
        public void configure(Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> entries) {}

        @Override
        public void handle(Callback[] callbacks) {
            THREADS.add(Thread.currentThread().getName());
            for (Callback callback : callbacks) {
                if (callback instanceof NameCallback name) {
                    name.setName("user");
                } else if (callback instanceof PasswordCallback password) {
                    password.setPassword("secret".toCharArray());
                }
            }
        }

        @Override
        public void close() {}
    }

    private static void withConnections(
            ReferenceCluster cluster, Map<String, Object> properties, Consumer<BrokerConnections> test) {
        Map<String, Object> all = new HashMap<>(properties);
        all.put("bootstrap.servers", cluster.bootstrapServers());
        all.put("transactional.id", "id");
        BrokerConnections connections = BrokerConnections.open(BrokerConnections.config(ClientSettings.of(all)));
        try {
            test.accept(connections);
        } finally {
            connections.close(Deadline.in(LIMIT));
        }
    }

    private static Node node(BrokerConnections connections) {
        return nodes(connections).get(0);
    }

    private static List<Node> nodes(BrokerConnections connections) {
        MetadataRequest.Builder request = new MetadataRequest.Builder(List.of("in"), false);
        MetadataResponse answer = (MetadataResponse)
                connections.send(null, request, Deadline.in(LIMIT)).responseBody();
        return List.copyOf(answer.brokers());
    }

    private static void requestMetadata(BrokerConnections connections, Node node) {
        connections.send(node, new MetadataRequest.Builder(List.of("in"), false), Deadline.in(LIMIT));
    }
}
