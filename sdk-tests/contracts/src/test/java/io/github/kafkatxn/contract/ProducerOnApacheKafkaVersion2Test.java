package io.github.kafkatxn.contract;

import org.junit.jupiter.api.Tag;

/** The producer's contracts on Apache Kafka with {@code transaction.version} 2. */
@Tag("exhaustive")
class ProducerOnApacheKafkaVersion2Test extends ProducerContracts {
    private static final KafkaTarget TARGET = ApacheKafkaTarget.shared(2);

    @Override
    protected KafkaTarget target() {
        return TARGET;
    }
}
