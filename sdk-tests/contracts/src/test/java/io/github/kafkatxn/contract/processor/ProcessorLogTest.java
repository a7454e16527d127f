package io.github.kafkatxn.contract.processor;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.APACHE_KAFKA;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;

import io.github.kafkatxn.contract.support.OnCluster;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

class ProcessorLogTest {

    @Nested
    @OnCluster(REFERENCE)
    class OnReferenceCluster extends ProcessorLogContract {}

    @Nested
    @Tag("nightly")
    @OnCluster(APACHE_KAFKA)
    class OnApacheKafka extends ProcessorLogContract {}
}
