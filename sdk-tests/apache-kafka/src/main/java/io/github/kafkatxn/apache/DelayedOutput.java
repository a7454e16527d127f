package io.github.kafkatxn.apache;

import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.locks.LockSupport;

/**
 * Writes each frame after a fixed delay, in a thread of its own. The delays of the frames overlap, as on a long network
 * link, so they do not limit the bandwidth.
 */
final class DelayedOutput {
    @SuppressWarnings("ArrayRecordComponent") // Frames are never compared.
    private record Frame(long due, byte[] bytes) {}

    private final BlockingQueue<Frame> frames = new LinkedBlockingQueue<>();
    private final long delayNanos;

    /** Runs {@code onEnd} after the last frame, or when a write fails. */
    DelayedOutput(OutputStream out, Duration delay, Runnable onEnd) {
        delayNanos = delay.toNanos();
        Thread.ofPlatform().name("apache-kafka-relay-delay").daemon().start(() -> writeFrames(out, onEnd));
    }

    void write(byte[] frame) {
        frames.add(new Frame(System.nanoTime() + delayNanos, frame));
    }

    /** Ends the thread after the frames that are waiting. */
    void end() {
        write(new byte[0]);
    }

    private void writeFrames(OutputStream out, Runnable onEnd) {
        try {
            for (Frame frame = frames.take(); frame.bytes.length > 0; frame = frames.take()) {
                while (frame.due - System.nanoTime() > 0) {
                    LockSupport.parkNanos(frame.due - System.nanoTime());
                }
                out.write(frame.bytes);
            }
        } catch (IOException _) {
            // The receiver has closed the connection.
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } finally {
            onEnd.run();
        }
    }
}
