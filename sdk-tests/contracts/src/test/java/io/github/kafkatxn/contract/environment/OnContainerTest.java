package io.github.kafkatxn.contract.environment;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.CONTAINER;

import io.github.kafkatxn.contract.processor.ProcessorContracts;
import io.github.kafkatxn.contract.producer.ProducerContracts;
import io.github.kafkatxn.contract.promise.PromiseContracts;
import io.github.kafkatxn.contract.support.OnCluster;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** Runs the contracts on Apache Kafka in a container. Skipped if Docker is not available. */
@Tag("docker")
@OnCluster(CONTAINER)
class OnContainerTest {

    @Nested
    class Producer extends ProducerContracts {}

    @Nested
    class Processor extends ProcessorContracts {}

    @Nested
    class Promises extends PromiseContracts {}
}
