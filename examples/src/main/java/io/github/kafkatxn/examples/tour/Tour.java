package io.github.kafkatxn.examples.tour;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Plays the scenes of the four KIPs, and stops at the first one that fails. */
public final class Tour {
    private static final List<Scene> SCENES =
            List.of(TypedResults::run, OffsetsByTopicId::run, JobInTransaction::run, LateMarker::run);

    /** A scene repeats its calls and waits without a limit of its own, until its thread is interrupted. */
    private static final Duration SCENE_LIMIT = Duration.ofMinutes(2);

    /** Prints what its calls have returned, and throws if that is wrong. */
    interface Scene {
        void run(PrintStream out) throws Exception;
    }

    private Tour() {}

    /**
     * Runs the tour. The scenes provoke warnings, so this method replaces {@code System.err}, which receives the log,
     * until it returns.
     *
     * @param out receives the scenes
     * @param err receives the log and the reason if a scene fails
     * @return whether each result was right
     */
    public static boolean run(PrintStream out, PrintStream err) {
        return run(SCENES, SCENE_LIMIT, out, err);
    }

    static boolean run(List<Scene> scenes, Duration limit, PrintStream out, PrintStream err) {
        out.println(
                "A tour of four KIPs. Each result is from a real call to the reference cluster, a Kafka in this JVM.");
        var log = new ByteArrayOutputStream();
        PrintStream original = System.err;
        System.setErr(new PrintStream(log, true, UTF_8));
        try {
            for (Scene scene : scenes) {
                log.reset();
                out.println();
                Optional<String> failure = play(scene, limit, out);
                if (failure.isPresent()) {
                    err.print(log.toString(UTF_8));
                    err.println("FAILED: " + failure.get());
                    return false;
                }
            }
            return true;
        } finally {
            System.setErr(original);
        }
    }

    /** {@return the reason if the scene has failed} */
    private static Optional<String> play(Scene scene, Duration limit, PrintStream out) {
        var task = new FutureTask<>(() -> {
            scene.run(out);
            return Optional.<String>empty();
        });
        var thread = new Thread(task, "tour");
        thread.setDaemon(true);
        thread.start();
        try {
            return task.get(limit.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            return Optional.of(String.valueOf(e.getCause()));
        } catch (TimeoutException e) {
            return Optional.of("the scene did not end within " + limit.toSeconds() + " s");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.of("the tour was interrupted");
        } finally {
            task.cancel(true);
        }
    }
}
