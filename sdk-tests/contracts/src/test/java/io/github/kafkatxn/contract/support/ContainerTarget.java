package io.github.kafkatxn.contract.support;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.github.kafkatxn.apache.ContainerEnvironment;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.common.utils.internals.AppInfoParser;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.kafka.KafkaContainer;

/** Apache Kafka in a container. */
record ContainerTarget(KafkaContainer kafka) implements KafkaTarget, AutoCloseable {
    private static final String IMAGE = "apache/kafka:" + AppInfoParser.getVersion();

    /** Starts a container. Skips the tests if Docker is not available. */
    static ContainerTarget start() {
        assumeTrue(DockerClientFactory.instance().isDockerAvailable(), "Docker is not available");
        KafkaContainer container = new KafkaContainer(IMAGE).withEnv(ContainerEnvironment.ofSharedKafka());
        container.start();
        return new ContainerTarget(container);
    }

    @Override
    public Map<String, Object> clientConfig() {
        return Map.of(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, kafka.getBootstrapServers());
    }

    @Override
    public int transactionVersion() {
        return 2;
    }

    @Override
    public Optional<BrokerControl> brokers() {
        return Optional.of(new BrokerControl() {
            @Override
            public void pause() {
                kafka.getDockerClient()
                        .pauseContainerCmd(kafka.getContainerId())
                        .exec();
            }

            @Override
            public void resume() {
                kafka.getDockerClient()
                        .unpauseContainerCmd(kafka.getContainerId())
                        .exec();
            }
        });
    }

    @Override
    public void close() {
        kafka.close();
    }
}
