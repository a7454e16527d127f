package io.github.kafkatxn.cluster.internal.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.github.kafkatxn.cluster.internal.node.ClusterClock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class RandomDelaysTest {
    private static final int RESPONSES = 200;

    private final ApiMessage heartbeat = new ConsumerGroupHeartbeatResponseData();
    private final ApiMessage assignment =
            new ConsumerGroupHeartbeatResponseData().setAssignment(new ConsumerGroupHeartbeatResponseData.Assignment());

    @Test
    void withoutASeedNothingIsLate() {
        assertThat(late(null, assignment)).isEmpty();
        assertThat(late("", assignment)).isEmpty();
    }

    @Test
    void theSeedChoosesTheLateResponses() {
        assertThat(late("1", heartbeat))
                .isNotEmpty()
                .isEqualTo(late("1", heartbeat))
                .isNotEqualTo(late("2", heartbeat));
    }

    @Test
    void assignmentsAreLateMoreOftenThanOtherResponses() {
        assertThat(late("1", assignment))
                .hasSizeGreaterThan(late("1", heartbeat).size());
    }

    /** {@return the numbers of the responses that were not sent at once} Checks that each is sent in the end. */
    private static List<Integer> late(@Nullable String seed, ApiMessage response) {
        RandomDelays delays = new RandomDelays(seed);
        List<Integer> all = IntStream.range(0, RESPONSES).boxed().toList();
        List<Integer> unsent = new CopyOnWriteArrayList<>(all);
        try (NioLoop loop = new NioLoop("delays", ClusterClock.system())) {
            loop.start();
            List<Integer> late = BlockingCall.call(loop, "the loop", () -> {
                all.forEach(number -> delays.respond(loop, response, () -> unsent.remove(/* element */ number)));
                return List.copyOf(unsent);
            });
            await().atMost(Duration.ofSeconds(60)).until(unsent::isEmpty);
            return late;
        }
    }
}
