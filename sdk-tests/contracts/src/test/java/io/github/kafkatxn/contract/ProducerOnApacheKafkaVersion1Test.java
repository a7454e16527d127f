package io.github.kafkatxn.contract;

import org.junit.jupiter.api.Tag;

/** The producer's contracts on Apache Kafka with {@code transaction.version} 1. */
@Tag("exhaustive")
class ProducerOnApacheKafkaVersion1Test extends ProducerContracts {
    private static final KafkaTarget TARGET = ApacheKafkaTarget.shared(1);

    @Override
    protected KafkaTarget target() {
        return TARGET;
    }
}
