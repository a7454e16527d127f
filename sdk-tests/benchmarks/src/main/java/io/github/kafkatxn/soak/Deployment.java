package io.github.kafkatxn.soak;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** The running instances of the programs. One thread changes them, and another one may call {@link #announce}. */
final class Deployment {
    private static final List<String> NAMES = List.of(SoakInstance.FIRST, "second", "third");

    /** An input has as many partitions, so each instance can have one. */
    static final int MAX_INSTANCES = NAMES.size();

    interface Launcher {
        SoakProcess launch(String instance, int firstRequest) throws IOException;
    }

    private final SoakInput input;
    private final Launcher launcher;
    private final List<SoakProcess> running = new CopyOnWriteArrayList<>();

    Deployment(SoakInput input, Launcher launcher) {
        this.input = input;
        this.launcher = launcher;
    }

    int count() {
        return running.size();
    }

    /** Starts instances until at least so many run. */
    void growTo(int count) throws IOException, InterruptedException {
        while (running.size() < count) {
            running.add(launcher.launch(NAMES.get(running.size()), input.nextOrder()));
        }
        for (SoakProcess process : running) {
            process.awaitStart();
        }
    }

    /** Stops an instance, and starts a new one with its name. The new one also gets the requests of the meantime. */
    void replace(int index) throws IOException, InterruptedException {
        SoakProcess old = running.get(index);
        old.beginStop();
        int firstRequest = input.nextOrder();
        old.awaitEnd();
        running.set(index, launcher.launch(NAMES.get(index), firstRequest));
        running.get(index).awaitStart();
    }

    void crashFirst() throws IOException, InterruptedException {
        running.getFirst().kill();
        running.set(0, launcher.launch(SoakInstance.FIRST, input.nextOrder()));
    }

    void freezeSecond(int seconds) throws IOException, InterruptedException {
        running.get(1).freeze(seconds);
    }

    void stopAllButFirst() throws InterruptedException {
        while (running.size() > 1) {
            SoakProcess last = running.removeLast();
            last.beginStop();
            last.awaitEnd();
        }
    }

    /** Gives the number of orders to the first instance, which serves the requests and runs the imports. */
    void announce(int orders) {
        running.getFirst().announce(orders);
    }

    void requireAlive() {
        running.forEach(SoakProcess::requireAlive);
    }

    void kill() throws InterruptedException {
        for (SoakProcess process : running) {
            process.kill();
        }
    }
}
