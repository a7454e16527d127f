package io.github.kafkatxn.check;

import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * One instance of an application.
 *
 * @param name stays the same after a restart; use it in a transactional id that belongs to the instance, but not in one
 *     that belongs to a partition
 * @param producerConfig the properties that each producer must have
 * @param consumerConfig the properties that each consumer must have
 * @param running becomes false when the instance must stop
 */
public record Instance(
        String name, Map<String, Object> producerConfig, Map<String, Object> consumerConfig, BooleanSupplier running) {

    public boolean isRunning() {
        return running.getAsBoolean();
    }

    /** For an application with its own threads: waits until the instance must stop, or has stopped by itself. */
    public void awaitStop(BooleanSupplier stopped) throws InterruptedException {
        while (isRunning() && !stopped.getAsBoolean()) {
            Thread.sleep(50);
        }
    }
}
