package io.github.kafkatxn.processor;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.processor.internal.Lane;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Phaser;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Test;

class ConcurrentPauseTest {
    @Test
    void allLanesHaveTheSameStateAfterASimultaneousPauseAndResume() {
        ExecutorService otherThread = Executors.newSingleThreadExecutor();
        try (Processor processor = ExactlyOnceProcessor.builder("localhost:9092", "group")
                .lanes(200)
                .on(Topic.of("in", Serdes::String, Serdes::String), (record, outputs) -> {})
                .build()) {
            for (int i = 0; i < 5_000; i++) {
                pauseAndResume(processor, otherThread);

                assertThat(processor.lanes.stream().map(Lane::isPaused).distinct())
                        .hasSize(1);
            }
        } finally {
            otherThread.shutdown();
        }
    }

    private static void pauseAndResume(Processor processor, Executor otherThread) {
        Phaser start = new Phaser(2);
        CompletableFuture<Void> pause = CompletableFuture.runAsync(
                () -> {
                    start.arriveAndAwaitAdvance();
                    processor.pause();
                },
                otherThread);
        start.arriveAndAwaitAdvance();
        processor.resume();
        pause.join();
    }
}
