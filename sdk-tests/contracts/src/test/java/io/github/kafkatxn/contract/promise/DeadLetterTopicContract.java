package io.github.kafkatxn.contract.promise;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.EnumSource.Mode.EXCLUDE;

import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.StopReason;
import java.util.Map;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Compaction would keep only the last dead letter of each key. The loop for lists has no letters. */
abstract class DeadLetterTopicContract extends PromiseFixture {

    @ParameterizedTest
    @EnumSource(
            mode = EXCLUDE,
            names = {"LIST_LOOP", "POLL"})
    void aCompactedTopicStopsTheStartEvenWithoutABadRecord(ApplicationKind kind) {
        Topics topics = topics(1);
        configureLetters(topics, "cleanup.policy", "compact,delete");
        feed(topics, 0, 3);

        assertThat(awaitStop(start(copy(kind, topics)), StopReason.Kind.CONFIGURATION))
                .contains("dead-letter topic " + topics.deadLetters() + " is compacted", "cleanup.policy=delete");
        assertThat(probe().committedValues(topics.out())).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(
            mode = EXCLUDE,
            names = {"LIST_LOOP", "POLL"})
    void aTopicWithARetentionGetsEachLetter(ApplicationKind kind) {
        Topics topics = topics(1);
        configureLetters(topics, "retention.ms", "3600000");
        feed(topics, 0, 3);

        start(withDefaults(kind, topics).on(topics.input(), (record, outputs) -> {
            throw new RejectedRecordException("bad");
        }));

        awaitLagZero(topics);
        assertThat(probe().committedValues(topics.deadLetters())).isEqualTo(topics.fed());
    }

    private void configureLetters(Topics topics, String name, String value) {
        probe().configure(ConfigResource.Type.TOPIC, topics.deadLetters(), Map.of(name, value));
    }
}
