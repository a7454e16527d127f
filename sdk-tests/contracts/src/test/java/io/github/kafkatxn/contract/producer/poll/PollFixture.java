package io.github.kafkatxn.contract.producer.poll;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.contract.support.WithThreeNodes;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;

/** A new cluster with the two topics, and a program that has not started yet. */
@Timeout(180)
@WithThreeNodes
abstract class PollFixture {
    ReferenceCluster kafka;
    Payer payer;

    @BeforeEach
    void createTopics(ReferenceCluster cluster) {
        kafka = cluster;
        kafka.createTopics("orders:1", "more-orders:1", "payments:1");
        payer = new Payer(kafka, "payer");
    }

    @AfterEach
    void closeProgram() {
        payer.close();
    }
}
