package io.github.kafkatxn.producer.internal.poll;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.internal.client.ConsumerState;
import io.github.kafkatxn.internal.commit.OffsetRenewal.Schedule;
import io.github.kafkatxn.internal.commit.RenewalSchedules;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class QuietOffsetsTest {
    private static final String GROUP = "always-due";

    /** A subscriber can lose its membership at the end of a poll. No coordinator would then fence its renewal. */
    @ParameterizedTest
    @CsvSource({"true, 1, member, true", "true, -1, '', false", "false, -1, '', true"})
    void aSubscriberRenewsOnlyAsAMember(boolean subscribes, int generation, String memberId, boolean renews) {
        RenewalSchedules.shorten(GROUP, new Schedule(Duration.ZERO, Duration.ZERO));
        var quiet = new QuietOffsets(
                GROUP,
                new OffsetHistory(),
                new ConsumerPositions(ConsumerState.HIDDEN),
                new PolledTopics(ConsumerState.HIDDEN));
        var consumer = new MockConsumer<String, String>("earliest") {
            @Override
            @SuppressWarnings("removal") // A test has no other way to create one.
            public ConsumerGroupMetadata groupMetadata() {
                return new ConsumerGroupMetadata(GROUP, generation, memberId, Optional.empty());
            }
        };
        if (subscribes) {
            consumer.subscribe(List.of("orders"));
        }

        quiet.polled(consumer, Set.of(new TopicPartition("orders", 0)));

        assertThat(quiet.member() != null).isEqualTo(renews);
    }
}
