package io.github.kafkatxn.check;

import io.github.kafkatxn.cluster.fault.LoggedRequest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;

/** Runs an instance on its own thread, and restarts it whenever it ends by itself. */
final class Supervisor {
    private final String clientId;
    private final Instance instance;
    private final Thread thread;
    private final List<String> exits = new CopyOnWriteArrayList<>();
    private volatile boolean running = true;

    Supervisor(Application application, String name, String servers, Map<String, Object> timeouts, Story story) {
        clientId = name + "-" + UUID.randomUUID();
        Map<String, Object> producer = new HashMap<>(timeouts);
        producer.putAll(Map.of("bootstrap.servers", servers, "client.id", clientId));
        Map<String, Object> consumer =
                Map.of("bootstrap.servers", servers, "client.id", clientId, "fetch.max.wait.ms", 200);
        instance = new Instance(name, Map.copyOf(producer), consumer, () -> running);
        thread = new Thread(() -> supervise(application, story), clientId);
        thread.setDaemon(true);
    }

    /** {@return the name of the instance that has sent the request} */
    static String senderOf(LoggedRequest request) {
        return request.clientId().split("-", 2)[0];
    }

    private void supervise(Application application, Story story) {
        while (running) {
            String exit = "Instance " + instance.name() + " ends";
            try {
                application.run(instance);
            } catch (Exception | LinkageError | AssertionError e) {
                exit += " with " + e;
            }
            if (running) {
                exits.add(exit);
                story.add(exit + "; the check restarts it.");
                LockSupport.parkNanos(200_000_000);
            }
        }
    }

    /** {@return the beginning of the ids of all its clients} */
    String clientId() {
        return clientId;
    }

    List<String> exits() {
        return exits;
    }

    void start() {
        thread.start();
    }

    void stop() {
        running = false;
    }

    boolean hasEnded() {
        return !thread.isAlive();
    }
}
