package io.github.kafkatxn.examples.demo;

import java.io.PrintStream;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Prints lines that begin with the time since the start. On a terminal, the progress is one line below the others that
 * changes every second. Elsewhere it is a new line every five seconds.
 */
final class Console implements AutoCloseable {
    private static final int SECONDS_BETWEEN_LINES = 5;

    private final long start = System.nanoTime();
    private final PrintStream out;
    private final boolean terminal;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private int seconds;

    /** The progress that the terminal shows. The cursor is at its start, so that a line of the log overwrites it. */
    private String shown = "";

    Console(PrintStream out, boolean terminal) {
        this.out = out;
        this.terminal = terminal;
    }

    /** {@return whether the stream is the standard output, and a terminal shows it} */
    @SuppressWarnings({"ReferenceEquality", "SystemConsoleNull"})
    static boolean isTerminal(PrintStream out) {
        var console = System.console();
        return out == System.out && console != null && console.isTerminal();
    }

    synchronized void line(String text) {
        String progress = shown;
        show("");
        out.println(withTime(text));
        show(progress);
        out.flush();
    }

    /** Prints the progress until {@link #close()}. */
    void follow(Supplier<String> progress) {
        var _ = timer.scheduleAtFixedRate(() -> onSecond(progress.get()), 1, 1, TimeUnit.SECONDS);
    }

    synchronized void onSecond(String progress) {
        if (timer.isShutdown()) {
            return;
        }
        if (terminal) {
            show(withTime(progress));
        } else if (++seconds % SECONDS_BETWEEN_LINES == 0) {
            line(progress);
        }
    }

    private void show(String progress) {
        if (!progress.equals(shown)) {
            out.print(progress + " ".repeat(Math.max(0, shown.length() - progress.length())) + "\r");
            out.flush();
            shown = progress;
        }
    }

    private String withTime(String text) {
        return "%4d s  %s".formatted(TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - start), text);
    }

    /** Prints no more progress, and erases it from a terminal. Other lines can still be printed. */
    @Override
    public synchronized void close() {
        timer.shutdownNow();
        show("");
    }
}
