package io.github.kafkatxn.contract;

import org.junit.jupiter.api.Tag;

/** The processor's contracts on Apache Kafka with {@code transaction.version} 1. */
@Tag("exhaustive")
class ProcessorOnApacheKafkaVersion1Test extends ProcessorContracts {
    private static final KafkaTarget TARGET = ApacheKafkaTarget.shared(1);

    @Override
    protected KafkaTarget target() {
        return TARGET;
    }
}
