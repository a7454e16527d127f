package io.github.kafkatxn.contract.connection;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.APACHE_KAFKA;

import io.github.kafkatxn.apache.ApacheKafka;
import io.github.kafkatxn.contract.support.OnCluster;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.Tag;

@Tag("exhaustive")
@OnCluster(APACHE_KAFKA)
class ConnectionsOnApacheKafkaTest extends ConnectionsContract {
    @Override
    void withVersion1(ThrowingConsumer<String> test) {
        test.accept(ApacheKafka.shared(1).bootstrapServers());
    }

    @Override
    void withThreeBrokers(ThrowingConsumer<ThreeBrokers> test) {
        try (ApacheKafka kafka = ApacheKafka.builder()
                .brokers(3)
                .brokerProperty("broker.session.timeout.ms", "9000")
                .quickStart()
                .start()) {
            test.accept(new ThreeBrokers(kafka.bootstrapServers(), services -> kafka.pause(3)));
        }
    }
}
