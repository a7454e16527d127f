package io.github.kafkatxn.contract;

import org.junit.jupiter.api.Tag;

/** The processor's contracts on Apache Kafka with {@code transaction.version} 2. */
@Tag("exhaustive")
class ProcessorOnApacheKafkaVersion2Test extends ProcessorContracts {
    private static final KafkaTarget TARGET = ApacheKafkaTarget.shared(2);

    @Override
    protected KafkaTarget target() {
        return TARGET;
    }
}
