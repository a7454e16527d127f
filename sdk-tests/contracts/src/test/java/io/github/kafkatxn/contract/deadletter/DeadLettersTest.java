package io.github.kafkatxn.contract.deadletter;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.APACHE_KAFKA;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;

import io.github.kafkatxn.contract.support.OnCluster;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** Runs {@link DeadLettersContract}. */
class DeadLettersTest {

    @Nested
    @Tag("nightly")
    @OnCluster(value = REFERENCE, transactionVersion = 1)
    class OnReferenceClusterVersion1 extends DeadLettersContract {}

    @Nested
    @OnCluster(REFERENCE)
    class OnReferenceClusterVersion2 extends DeadLettersContract {}

    @Nested
    @Tag("exhaustive")
    @OnCluster(APACHE_KAFKA)
    class OnApacheKafka extends DeadLettersContract {}
}
