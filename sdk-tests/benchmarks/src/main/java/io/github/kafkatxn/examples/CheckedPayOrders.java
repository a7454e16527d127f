package io.github.kafkatxn.examples;

import io.github.kafkatxn.check.Instance;
import io.github.kafkatxn.producer.ProducerSettings;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Lets the check run the program of the guide itself. That needs a class in its package. */
public final class CheckedPayOrders {
    private CheckedPayOrders() {}

    /**
     * Runs {@link PayOrders} until the instance must stop, or the program has ended.
     *
     * @param instance its name and the properties of its clients
     * @throws InterruptedException if the check is interrupted
     */
    public static void run(Instance instance) throws InterruptedException {
        var settings = ProducerSettings.builder()
                .properties(instance.producerConfig())
                .transactionalId("payments-" + instance.name());
        if (instance.producerConfig().get("max.block.ms") instanceof Long millis) {
            settings.callTimeout(Duration.ofMillis(millis)); // Otherwise no response would be late for the program.
        }
        var program = new PayOrders(settings.build(), instance.consumerConfig());
        var ended = CompletableFuture.runAsync(program::run, task -> new Thread(task).start());
        try {
            instance.awaitStop(ended::isDone);
        } finally {
            program.running = false;
        }
        ended.join();
    }
}
