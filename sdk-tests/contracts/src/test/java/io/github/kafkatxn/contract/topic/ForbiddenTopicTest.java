package io.github.kafkatxn.contract.topic;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.APACHE_KAFKA;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;

import io.github.kafkatxn.contract.support.OnCluster;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** Runs {@link ForbiddenTopicContract} with both ways in which a producer sends offsets. */
class ForbiddenTopicTest {
    @Nested
    @Tag("nightly")
    @OnCluster(value = REFERENCE, transactionVersion = 1, acls = true)
    class OnReferenceClusterVersion1 extends ForbiddenTopicContract {}

    @Nested
    @Tag("exhaustive")
    @OnCluster(value = APACHE_KAFKA, acls = true)
    class OnApacheKafkaVersion2 extends ForbiddenTopicContract {}
}
