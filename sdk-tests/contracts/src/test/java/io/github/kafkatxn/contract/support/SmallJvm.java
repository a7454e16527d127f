package io.github.kafkatxn.contract.support;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Runs another JVM that needs little CPU for its start. Its output also has its errors. The caller ends it. */
public final class SmallJvm {
    private SmallJvm() {}

    /** Starts a class of the tests in a JVM that logs nothing, and exits when its heap is full. */
    public static Process start(int megabytes, Class<?> main, String... arguments) throws IOException {
        List<String> options = List.of(
                "-Xmx" + megabytes + "m",
                "-XX:+UseG1GC",
                "-XX:+ExitOnOutOfMemoryError",
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=off");
        return command(options, main, arguments).start();
    }

    /** {@return the command for a class of the tests, with these options of the JVM} */
    public static ProcessBuilder command(List<String> options, Class<?> main, String... arguments) {
        List<String> all = new ArrayList<>(options);
        all.addAll(List.of("-cp", System.getProperty("java.class.path"), main.getName()));
        all.addAll(List.of(arguments));
        return command(all);
    }

    /** {@return the command {@code java} with these arguments, without the class path of the tests} */
    public static ProcessBuilder command(List<String> arguments) {
        List<String> command = new ArrayList<>(
                List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-XX:TieredStopAtLevel=1"));
        command.addAll(arguments);
        return new ProcessBuilder(command).redirectErrorStream(true);
    }
}
