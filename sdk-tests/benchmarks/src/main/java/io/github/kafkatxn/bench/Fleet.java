package io.github.kafkatxn.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Several instances of a copy in one group. Each has its own clients, and reads one partition. */
record Fleet(Broker broker, Copy instance, int size) implements Copy {

    /** Returns when the rebalances have ended. */
    @Override
    public Running start(String bootstrapServers, String group, String input, String output) throws Exception {
        List<Running> instances = new ArrayList<>();
        try {
            for (int i = 0; i < size; i++) {
                instances.add(instance.start(bootstrapServers, group, input, output));
            }
            broker.awaitMembersWithPartitions(group, size);
        } catch (Exception e) {
            close(instances);
            throw e;
        }
        return () -> close(instances);
    }

    /** One after the other, each instance would cause a rebalance. */
    private static void close(List<Running> instances) {
        CompletableFuture.allOf(instances.stream()
                        .map(running -> CompletableFuture.runAsync(running::close, task -> new Thread(task).start()))
                        .toArray(CompletableFuture<?>[]::new))
                .join();
    }
}
