package io.github.kafkatxn.contract.suite;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;

import io.github.kafkatxn.contract.producer.ProducerContracts;
import io.github.kafkatxn.contract.support.OnCluster;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** The producer's contracts on the reference cluster. */
class ProducerOnReferenceClusterTest {

    @Nested
    @Tag("nightly")
    @OnCluster(value = REFERENCE, transactionVersion = 1)
    class OnTransactionVersion1 extends ProducerContracts {}

    @Nested
    @OnCluster(REFERENCE)
    class OnTransactionVersion2 extends ProducerContracts {}
}
