package io.github.kafkatxn.cli;

import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** A command about one group, with the flags that Kafka's own tools have. */
@SuppressWarnings("NullAway.Init") // picocli sets the required flags.
abstract class GroupCommand {
    @Option(
            names = "--bootstrap-server",
            required = true,
            paramLabel = "HOST:PORT",
            order = 0,
            description = "One or more brokers, separated by commas. Required.")
    private String servers;

    @Option(
            names = "--group",
            required = true,
            paramLabel = "ID",
            order = 1,
            description = "The group id of the processor. Required.")
    String group;

    @Option(
            names = "--command-config",
            paramLabel = "FILE",
            order = 90,
            description = "Properties of the Kafka clients, such as those for TLS and SASL.")
    private @Nullable Path configFile;

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            converter = Values.Timeout.class,
            order = 91,
            description = "The longest wait for one answer of the brokers, such as 500ms, 30s or 2m. Default: 30s.")
    private Duration timeout = Duration.ofSeconds(30);

    @Option(names = "--json", order = 92, description = "Print JSON instead of tables.")
    boolean json;

    /** Throws a {@link Failure} if the flags contradict each other. Runs before the tool connects. */
    void checkFlags() {}

    /** {@return the exit code} */
    abstract int run(Brokers brokers, Terminal terminal);

    final int execute(Terminal terminal) {
        checkFlags();
        ClientConfig config = configFile == null ? ClientConfig.NONE : ClientConfig.read(configFile);
        terminal.hideInErrors(config.secrets());
        Misspellings misspellings = new Misspellings(config.properties());
        misspellings.check(terminal);
        try (Brokers brokers = new Brokers(servers, config.settings, timeout)) {
            brokers.connect(misspellings);
            return run(brokers, terminal);
        }
    }

    static void require(boolean condition, String mistake) {
        if (!condition) {
            throw new Failure(Exit.USAGE, mistake);
        }
    }
}
