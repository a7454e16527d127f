import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** One terminal of the reader. It runs one command at a time, and knows what the page has shown of its output. */
final class Terminal {
    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final Duration REPEAT_LIMIT = Duration.ofSeconds(30);
    private static final int AFTER_SIGTERM = 143;

    private final Path screen;
    private final StringBuilder setup = new StringBuilder("set -euo pipefail; shopt -s expand_aliases\n");
    private final List<String> shown = new ArrayList<>();
    private boolean hasFolder;
    private String command = "";
    private Process process;

    Terminal(Path screen) {
        this.screen = screen;
    }

    void changeFolder(Path folder) {
        hasFolder = true;
        define("cd '" + folder.toString().replace("'", "'\\''") + "'");
    }

    /** Each command has a new shell, which first runs these lines. */
    void define(String line) {
        setup.append(line).append('\n');
    }

    boolean isRunning() {
        return process != null && process.isAlive();
    }

    /** Starts a command that may keep running, and waits for its first lines. */
    void start(String command, List<String> output) throws IOException, InterruptedException {
        launch("exec ", command, List.of());
        watch(output);
    }

    /** Runs a command to its end, and returns its output. */
    String run(String command, List<String> output, boolean mayRepeat) throws IOException, InterruptedException {
        long start = System.nanoTime();
        launch("", command, output);
        awaitEnd();
        while (mayRepeat && (process.exitValue() != 0 || !matches()) && !hasPassed(REPEAT_LIMIT, start)) {
            process = null;
            launch("", command, output);
            awaitEnd();
        }
        finish();
        return text();
    }

    /** Waits until the running command has also printed these lines. */
    void watch(List<String> output) throws IOException, InterruptedException {
        requireCommand();
        shown.addAll(output);
        long start = System.nanoTime();
        boolean ended = false;
        while (!matches()) {
            require(!ended, "has ended with other output than the page shows");
            require(!hasPassed(LIMIT, start), "has not printed what the page shows within " + LIMIT.toSeconds() + " s");
            ended = process.waitFor(100, TimeUnit.MILLISECONDS);
        }
    }

    /** Sends SIGTERM, which runs the same hooks as Ctrl-C. A job in the background would ignore SIGINT. */
    void interrupt(List<String> output) throws IOException, InterruptedException {
        requireCommand();
        require(process.isAlive(), "has ended before Ctrl-C");
        shown.addAll(output);
        process.destroy();
        awaitEnd();
        close(process.exitValue() == 0 || process.exitValue() == AFTER_SIGTERM);
    }

    /** Waits until the last command has ended by itself. */
    void finish() throws IOException, InterruptedException {
        if (process != null) {
            awaitEnd();
            close(process.exitValue() == 0);
        }
    }

    private void launch(String prefix, String next, List<String> output) throws IOException, InterruptedException {
        finish();
        if (!hasFolder) {
            throw new Mismatch("No page has said whether this terminal is in the checkout or in the project.");
        }
        command = next;
        shown.clear();
        shown.addAll(output);
        var builder = new ProcessBuilder("bash", "-c", setup + prefix + command)
                .redirectInput(new File("/dev/null"))
                .redirectErrorStream(true)
                .redirectOutput(screen.toFile());
        builder.environment().remove("COLUMNS"); // The tool would cut its lines.
        process = builder.start();
    }

    private void awaitEnd() throws IOException, InterruptedException {
        require(process.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS), "still runs after " + LIMIT.toSeconds() + " s");
    }

    private void close(boolean succeeded) throws IOException {
        require(succeeded, "has ended with the exit code " + process.exitValue());
        require(matches(), "has printed other output than the page shows");
        new Output(text()).logEntriesMissingIn(page()).forEach(line -> System.out.println("  also logged: " + line));
        process = null;
    }

    private void requireCommand() {
        if (process == null) {
            throw new Mismatch("No command runs in this terminal.");
        }
    }

    private void require(boolean condition, String otherwise) throws IOException {
        if (!condition) {
            String text = text();
            String difference = String.join("\n", new Output(text).differenceFrom(page()));
            throw new Mismatch(
                    "This command %s:\n$ %s\n\nOnly the page (-), only the command (+):\n%s\n\nAll output:\n%s"
                            .formatted(otherwise, command, difference, text));
        }
    }

    private boolean matches() throws IOException {
        return new Output(text()).differenceFrom(page()).isEmpty();
    }

    private Output page() {
        return new Output(String.join("\n", shown));
    }

    private String text() throws IOException {
        return new String(Files.readAllBytes(screen), StandardCharsets.UTF_8);
    }

    private static boolean hasPassed(Duration limit, long start) {
        return System.nanoTime() - start > limit.toNanos();
    }
}
