package io.github.kafkatxn.contract.support;

import io.github.kafkatxn.apache.ApacheKafka;
import io.github.kafkatxn.apache.HeldResponses;
import io.github.kafkatxn.cluster.fault.ApiKey;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/** Apache Kafka in processes of its own. */
public record ApacheKafkaTarget(
        ApacheKafka kafka, int transactionVersion, @Nullable String user, boolean hasConsumerProtocol)
        implements KafkaTarget, AutoCloseable {

    public ApacheKafkaTarget(ApacheKafka kafka, int transactionVersion, @Nullable String user) {
        this(kafka, transactionVersion, user, true);
    }

    static ApacheKafkaTarget shared(int transactionVersion) {
        return new ApacheKafkaTarget(ApacheKafka.shared(transactionVersion), transactionVersion, null);
    }

    /** Starts a broker on which the user of the tests has no permissions yet. The caller closes it. */
    static ApacheKafkaTarget startWithAcls(int transactionVersion) {
        ApacheKafka kafka = ApacheKafka.builder()
                .transactionVersion(transactionVersion)
                .user("alice", "alice-secret")
                .quickStart()
                .start();
        return new ApacheKafkaTarget(kafka, transactionVersion, "alice");
    }

    @Override
    public Map<String, Object> clientConfig() {
        return user == null ? kafka.adminConfig() : kafka.clientConfig(user);
    }

    @Override
    public Map<String, Object> adminConfig() {
        return kafka.adminConfig();
    }

    @Override
    public short replicas() {
        return (short) Math.min(3, kafka.brokerIds().size());
    }

    @Override
    public Optional<String> principal() {
        return user == null ? Optional.empty() : Optional.of("User:" + user);
    }

    @Override
    public Optional<ResponseControl> responses() {
        return Optional.of(new ResponseControl() {
            @Override
            public Map<String, Object> clientConfig() {
                return kafka.relayedConfig();
            }

            @Override
            public PendingResponses hold(ApiKey api, String clientId) {
                HeldResponses held = kafka.relay().holdResponses(ApiKeys.forId(api.id()), clientId);
                return new PendingResponses() {
                    @Override
                    public void await() {
                        held.await();
                    }

                    @Override
                    public void close() {
                        held.close();
                    }
                };
            }
        });
    }

    @Override
    public Optional<BrokerControl> brokers() {
        return Optional.of(new BrokerControl() {
            @Override
            public void pause() {
                kafka.brokerIds().forEach(kafka::pause);
            }

            @Override
            public void resume() {
                kafka.brokerIds().forEach(kafka::resume);
            }
        });
    }

    /** Stops the brokers. Do not call this for the {@linkplain #shared shared} ones. */
    @Override
    public void close() {
        kafka.close();
    }
}
