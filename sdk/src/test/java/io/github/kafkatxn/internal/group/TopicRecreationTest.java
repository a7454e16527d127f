package io.github.kafkatxn.internal.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class TopicRecreationTest {
    private static final long SECOND = 1_000_000_000;
    private static final Optional<Uuid> OLD = Optional.of(new Uuid(1, 1));
    private static final Optional<Uuid> NEW = Optional.of(new Uuid(2, 2));

    private final TopicRecreation check = new TopicRecreation(
            Map.of("same", OLD, "changed", NEW, "deleted", Optional.empty(), "without id", Optional.of(Uuid.ZERO_UUID)),
            (topic, id) -> TopicRecreation.isOther(OLD.orElseThrow(), id),
            10 * SECOND);

    @Test
    void aNewIdCountsAfterTwoSeconds() {
        check.reported(Map.of("changed", NEW), 11 * SECOND);
        assertThat(check.unconfirmed()).containsExactly("changed");
        assertThat(check.certainIds()).containsOnlyKeys("same", "deleted", "without id");

        check.reported(Map.of("changed", NEW), 12 * SECOND);
        assertThat(check.unconfirmed()).isEmpty();
        assertThat(check.certainIds()).hasSize(4).containsEntry("changed", NEW);
    }

    @Test
    void theIdOfOneStaleBrokerDoesNotCount() {
        check.reported(Map.of("changed", OLD), 11 * SECOND);

        assertThat(check.unconfirmed()).isEmpty();
        assertThat(check.certainIds()).doesNotContainKey("changed");
    }
}
