package io.github.kafkatxn.contract.support;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.KafkaTarget.BrokerControl;
import io.github.kafkatxn.contract.support.KafkaTarget.PendingResponses;
import io.github.kafkatxn.contract.support.KafkaTarget.ResponseControl;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.common.config.SaslConfigs;

/** A reference cluster. It has three nodes, unless a test chooses another number. */
public record ReferenceClusterTarget(ReferenceCluster cluster, int transactionVersion, boolean withAcls)
        implements KafkaTarget, AutoCloseable {
    static final int NODES = 3;

    private static final String ADMIN = "admin";
    private static final String USER = "alice";

    public static ReferenceClusterTarget start(OnCluster on) {
        ClusterSettings.Builder settings = settings(on.nodes(), on.transactionVersion());
        if (on.shareVersion() != OnCluster.DEFAULT_SHARE_VERSION) {
            settings = settings.shareVersion(on.shareVersion());
        }
        return start(settings, on.transactionVersion(), on.acls());
    }

    public static ReferenceClusterTarget start(int transactionVersion) {
        return start(settings(NODES, transactionVersion), transactionVersion, false);
    }

    /** The user of the tests has only the permissions that ACLs grant. */
    public static ReferenceClusterTarget startWithAcls(int transactionVersion) {
        return start(settings(NODES, transactionVersion), transactionVersion, true);
    }

    private static ReferenceClusterTarget start(
            ClusterSettings.Builder settings, int transactionVersion, boolean acls) {
        ClusterSettings.Builder complete =
                acls ? settings.superUser(ADMIN, ADMIN + "-secret").user(USER, USER + "-secret") : settings;
        return new ReferenceClusterTarget(ReferenceCluster.start(complete.build()), transactionVersion, acls);
    }

    /** {@return the settings of a cluster whose topics have three replicas, as in production} */
    public static ClusterSettings.Builder threeNodes() {
        return replicated(NODES);
    }

    private static ClusterSettings.Builder replicated(int nodes) {
        return ClusterSettings.builder().nodes(nodes).nodeProperty("default.replication.factor", nodes);
    }

    private static ClusterSettings.Builder settings(int nodes, int transactionVersion) {
        return replicated(nodes)
                .transactionVersion(transactionVersion)
                .nodeProperty("auto.create.topics.enable", false)
                .nodeProperty("group.consumer.session.timeout.ms", 10_000);
    }

    @Override
    public Map<String, Object> clientConfig() {
        return config(USER);
    }

    @Override
    public Map<String, Object> adminConfig() {
        return config(ADMIN);
    }

    @Override
    public short replicas() {
        return (short) Math.min(NODES, cluster.nodes());
    }

    @Override
    public Optional<String> principal() {
        return withAcls ? Optional.of("User:" + USER) : Optional.empty();
    }

    @Override
    public Optional<BrokerControl> brokers() {
        return Optional.of(new BrokerControl() {
            @Override
            public void pause() {
                for (int node = 0; node < cluster.nodes(); node++) {
                    cluster.pauseNode(node);
                }
            }

            @Override
            public void resume() {
                for (int node = 0; node < cluster.nodes(); node++) {
                    cluster.resumeNode(node);
                }
            }
        });
    }

    @Override
    public Optional<ResponseControl> responses() {
        return Optional.of(new ResponseControl() {
            @Override
            public Map<String, Object> clientConfig() {
                return ReferenceClusterTarget.this.clientConfig();
            }

            @Override
            public PendingResponses hold(ApiKey api, String clientId) {
                FaultRule held =
                        cluster.faults().on(api).clientId(clientId).everyTime().holdAnswer();
                return new PendingResponses() {
                    @Override
                    public void await() {
                        held.awaitHit();
                    }

                    @Override
                    public void close() {
                        held.remove();
                    }
                };
            }
        });
    }

    @Override
    public void close() {
        cluster.close();
    }

    private Map<String, Object> config(String user) {
        String servers = cluster.bootstrapServers();
        if (!withAcls) {
            // JMX and telemetry would take a tenth of the CPU time of these tests. The other targets use both.
            return Map.of("bootstrap.servers", servers, "metric.reporters", "", "enable.metrics.push", false);
        }
        return Map.of(
                CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG,
                servers,
                CommonClientConfigs.SECURITY_PROTOCOL_CONFIG,
                "SASL_PLAINTEXT",
                SaslConfigs.SASL_MECHANISM,
                "PLAIN",
                SaslConfigs.SASL_JAAS_CONFIG,
                "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"" + user + "\" password=\""
                        + user + "-secret\";");
    }
}
