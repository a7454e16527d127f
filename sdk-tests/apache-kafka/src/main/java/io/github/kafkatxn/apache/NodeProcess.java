package io.github.kafkatxn.apache;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.common.errors.InterruptException;
import org.jspecify.annotations.Nullable;

/**
 * A node of the cluster: its start command and its current process. Thread-safe. Only the methods that wait for the
 * process to end take longer than some milliseconds, and they have a timeout.
 */
final class NodeProcess {
    /** The operating system usually ends a killed process within milliseconds. */
    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(30);

    private final NodeAddress address;
    private final List<String> command;
    private final Path directory;
    private final ProcessLog log;
    private @Nullable Process process;
    private @Nullable PausedProcess paused;
    private boolean closed;

    NodeProcess(NodeAddress address, List<String> command, Path directory, ProcessLog log) {
        this.address = address;
        this.command = command;
        this.directory = directory;
        this.log = log;
    }

    NodeAddress address() {
        return address;
    }

    ProcessLog log() {
        return log;
    }

    synchronized void launch() {
        if (closed || isAlive()) {
            throw new IllegalStateException(this + (closed ? " is closed" : " is running"));
        }
        log.startRun();
        try {
            process = new ProcessBuilder(command)
                    .directory(directory.toFile())
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.appendTo(log.file().toFile()))
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start " + this, e);
        }
    }

    synchronized boolean isAlive() {
        return process != null && process.isAlive();
    }

    /** Whether the process runs and is not paused. */
    synchronized boolean canRespond() {
        return isAlive() && paused == null;
    }

    /** Returns whether the process has ended within the timeout. */
    boolean awaitEnd(Duration timeout) {
        Process running;
        synchronized (this) {
            running = process;
        }
        try {
            return running == null || running.waitFor(timeout);
        } catch (InterruptedException e) {
            throw new InterruptException("interrupted while waiting for the end of " + this, e);
        }
    }

    /**
     * Sends SIGTERM and waits. If the process does not end in time, it is killed and this method throws an exception.
     */
    void stop(Duration timeout) {
        synchronized (this) {
            requireRunning();
            // Process.destroy() also closes the pipe, and the broker would halt instead of shutting down.
            running().toHandle().destroy();
        }
        if (!awaitEnd(timeout)) {
            kill();
            throw new IllegalStateException(this + " did not shut down within " + timeout
                    + " and was killed; its log ends with\n" + log.tail());
        }
    }

    /** Sends SIGKILL and waits for the process to end. Does nothing if there is no process. */
    void kill() {
        signalKill();
        if (!awaitEnd(KILL_TIMEOUT)) {
            throw new IllegalStateException(this + " still runs " + KILL_TIMEOUT + " after SIGKILL");
        }
    }

    synchronized void pause() {
        requireRunning();
        try {
            paused = PausedProcess.pause(running().pid());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot pause " + this, e);
        } catch (InterruptedException e) {
            throw new InterruptException("interrupted while pausing " + this, e);
        }
    }

    synchronized void resume() {
        if (paused == null) {
            throw new IllegalStateException(this + " is not paused");
        }
        try {
            paused.resume();
            paused = null;
        } catch (IOException e) {
            throw new UncheckedIOException("cannot resume " + this, e);
        } catch (InterruptedException e) {
            throw new InterruptException("interrupted while resuming " + this, e);
        }
    }

    /** Sends SIGKILL without waiting. After that the node cannot be started again. */
    synchronized void close() {
        closed = true;
        signalKill();
    }

    private synchronized void signalKill() {
        if (paused != null) {
            paused.endGuard();
            paused = null;
        }
        if (process != null) {
            process.destroyForcibly();
        }
    }

    private void requireRunning() {
        if (!canRespond()) {
            throw new IllegalStateException(this + (paused == null ? " is not running" : " is paused"));
        }
    }

    private Process running() {
        if (process == null) {
            throw new IllegalStateException(this + " was never started");
        }
        return process;
    }

    long pid() {
        synchronized (this) {
            return running().pid();
        }
    }

    @Override
    public String toString() {
        return (address.isBroker() ? "broker " : "controller ") + address.id();
    }
}
