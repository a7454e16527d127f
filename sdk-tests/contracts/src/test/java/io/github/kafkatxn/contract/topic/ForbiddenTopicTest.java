package io.github.kafkatxn.contract.topic;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.OWN;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;

import io.github.kafkatxn.apache.ApacheKafka;
import io.github.kafkatxn.contract.support.ApacheKafkaTarget;
import io.github.kafkatxn.contract.support.KafkaTarget;
import io.github.kafkatxn.contract.support.OnCluster;
import org.junit.jupiter.api.AutoClose;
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
    @OnCluster(OWN)
    class OnApacheKafkaVersion2 extends ForbiddenTopicContract {
        @AutoClose
        private final ApacheKafka kafka =
                ApacheKafka.builder().user("alice", "alice-secret").quickStart().start();

        final KafkaTarget target = new ApacheKafkaTarget(kafka, 2, "alice");
    }
}
