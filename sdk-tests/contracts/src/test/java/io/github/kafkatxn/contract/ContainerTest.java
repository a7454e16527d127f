package io.github.kafkatxn.contract;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;

/** Runs the contracts on Apache Kafka in a container. Skipped if Docker is not available. */
@TestInstance(Lifecycle.PER_CLASS)
@Tag("exhaustive")
class ContainerTest {
    @AutoClose
    private final ContainerTarget target = ContainerTarget.start();

    @Nested
    class Producer extends ProducerContracts {
        @Override
        protected KafkaTarget target() {
            return target;
        }
    }

    @Nested
    class Processor extends ProcessorContracts {
        @Override
        protected KafkaTarget target() {
            return target;
        }
    }
}
