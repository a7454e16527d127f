package io.github.kafkatxn.apache;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ContainerEnvironmentTest {
    @Test
    void hasTheLongBrokerSessionAndNoAssignmentIntervalButLeavesTheListenersToTheContainer() {
        assertThat(ContainerEnvironment.ofSharedKafka())
                .containsEntry("KAFKA_BROKER_SESSION_TIMEOUT_MS", "120000")
                .containsEntry("KAFKA_GROUP_CONSUMER_ASSIGNMENT_INTERVAL_MS", "0")
                .allSatisfy((name, value) -> assertThat(name).matches("[A-Z_]+").doesNotContain("LISTENER"));
    }
}
