package io.github.kafkatxn.producer.internal.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.internal.time.Deadline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WaitingBatchesTest {
    private static final Duration TIMEOUT = Duration.ofHours(1);

    private final WaitingBatches waiting = new WaitingBatches();

    @Test
    void aSearchDoesNotPassEachBatchOfALongQueue() {
        for (int i = 0; i < 10_000; i++) {
            waiting.addLast(batch("missing"));
        }
        PendingBatch healthy = batch("audit");
        waiting.addLast(healthy);
        AtomicInteger tests = new AtomicInteger();

        PendingBatch next = waiting.next(Duration.ZERO, batch -> {
            tests.incrementAndGet();
            return batch.topics.equals(Set.of("audit"));
        });

        assertThat(next).isSameAs(healthy);
        assertThat(tests).hasValueLessThan(5);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void aSearchFindsTheSameBatchAsOneInAList(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        List<PendingBatch> list = new ArrayList<>();
        for (int step = 0; step < 500; step++) {
            PendingBatch added = batch("topic" + random.nextInt(4));
            if (random.nextBoolean() && !list.isEmpty()) {
                waiting.remove(list.remove(random.nextInt(list.size())));
            } else if (random.nextBoolean()) {
                list.addFirst(added);
                waiting.addFirst(added);
            } else {
                list.addLast(added);
                waiting.addLast(added);
            }
            String awaited = "topic" + random.nextInt(4);
            Predicate<PendingBatch> suits = batch -> !batch.topics.contains(awaited);

            assertThat(waiting.next(Duration.ZERO, suits))
                    .isSameAs(list.stream().filter(suits).findFirst().orElse(null));
            assertThat(waiting.next(TIMEOUT, suits))
                    .as("if each batch expires soon")
                    .isSameAs(list.reversed().stream().filter(suits).findFirst().orElse(null));
        }
    }

    private static PendingBatch batch(String topic) {
        return new PendingBatch(List.of(new ProducerRecord<>(topic, new byte[1])), Deadline.in(TIMEOUT));
    }
}
