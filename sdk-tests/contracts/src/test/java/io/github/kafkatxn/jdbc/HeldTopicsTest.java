package io.github.kafkatxn.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.common.KafkaException;
import org.junit.jupiter.api.Test;

class HeldTopicsTest {
    private static final long SECOND = 1_000_000_000;

    private final KafkaException reason = new KafkaException("rejected");
    private final HeldTopics held = new HeldTopics();

    @Test
    void theTopicsTakeTurnsAndASlowRetryCausesALongPause() {
        held.hold("a", 1, reason, 0);
        held.hold("b", 2, reason, 0);
        held.retryIfDue(2 * SECOND);
        assertThat(held.firstIds()).containsOnlyKeys("b");

        assertThat(held.hold("a", 1, reason, 12 * SECOND)).isFalse();

        held.retryIfDue(61 * SECOND);
        assertThat(held.firstIds()).containsOnlyKeys("a", "b");
        held.retryIfDue(62 * SECOND);
        assertThat(held.firstIds()).containsOnlyKeys("a");
    }

    @Test
    void theFailureRemainsUntilARetryHasPassedTheRow() {
        held.hold("a", 5, reason, 0);
        held.sentUpTo(9);
        held.retryIfDue(2 * SECOND);
        held.sentUpTo(4);
        assertThat(held.failure()).isPresent();

        held.sentUpTo(5);
        assertThat(held.failure()).isEmpty();
    }
}
