package io.github.kafkatxn.examples.demo;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.TypeConversionException;

/** The arguments of the demo. */
@Command(
        header = "Runs an exactly-once application in several processes, makes processes and brokers fail, and counts"
                + " the outputs. Without arguments, a tour of the four KIPs comes first.%n",
        synopsisHeading = "",
        customSynopsis =
                "mvn -q -pl examples -am compile exec:java [-Dexec.args=kips | -Dexec.args=\"[loop|share] OPTIONS\"]%n",
        footer = "%nExit status: 0 if every result was as guaranteed, 1 if not, 2 if an argument is wrong.",
        sortOptions = false,
        usageHelpWidth = 120)
public final class Arguments {
    private static final int MAX_PORT = 65_535;

    /** The kind of cluster to start. */
    enum Kafka {
        /** The reference cluster, in this process. */
        REFERENCE,
        /** Apache Kafka, in child processes. */
        APACHE
    }

    @Parameters(
            arity = "0..1",
            paramLabel = "kips|loop|share",
            description = {
                "kips: run only the tour of the four KIPs. It takes no options",
                "loop: use a RecordLoop instead of a processor. Its broken version has a wrong serde",
                "share: use a share group (KIP-932), in which three instances share two partitions. They use KIP-1289 on"
                        + " the reference cluster, and a ledger topic on other brokers"
            })
    private @Nullable String application;

    @Option(
            names = "--input",
            paramLabel = "FILE",
            description = "the rows to process: a .csv file with column names in its first line, or"
                    + " any other text with one row a line. Commas, semicolons, tabs or bars may separate the fields."
                    + " The demo reads the rows again and again. Default: 10,000 wildlife strike reports (FAA)")
    private @Nullable Path input;

    @Option(
            names = "--encoding",
            paramLabel = "NAME",
            description = "the encoding of --input, such as windows-1252, unless the file begins with a byte order"
                    + " mark. Default UTF-8")
    private Charset encoding = StandardCharsets.UTF_8;

    @Option(
            names = "--rate",
            paramLabel = "N",
            description = "rows per second during the faults, 100 to 100000. Default 1000")
    private int rate = 1_000;

    @Option(
            names = "--seconds",
            paramLabel = "S",
            description = "how long to run at full speed after the faults, 0 to 600. Default 5")
    private int seconds = 5;

    @Option(
            names = "--kafka",
            paramLabel = "reference|apache",
            description =
                    "start the reference cluster in this process, or Apache Kafka in child processes. Default reference")
    private Kafka kafka = Kafka.REFERENCE;

    @Option(names = "--brokers", paramLabel = "N", description = "how many brokers to start, 1 to 3. Default 3")
    private int brokers = 3;

    @Option(
            names = "--bootstrap-servers",
            paramLabel = "HOST:PORT[,HOST:PORT...]",
            description =
                    "use an existing cluster. The demo creates topics with unique names, deletes them at the end, and does"
                            + " not stop any broker")
    private @Nullable String bootstrapServers;

    @Option(names = "--keep", arity = "0", description = "do not delete the topics")
    private boolean keep;

    @Option(
            names = {"-h", "--help"},
            arity = "0",
            description = "print this text")
    private boolean help;

    private boolean withoutArguments;

    private Arguments() {}

    /** {@return the output of {@code --help}} */
    public static String usage() {
        return new CommandLine(new Arguments()).getUsageMessage(Ansi.OFF);
    }

    /**
     * Parses the arguments.
     *
     * @param args the words of the command line
     * @return the parsed arguments
     * @throws IllegalArgumentException if one is wrong; the message names it
     */
    public static Arguments parse(String... args) {
        Arguments parsed = new Arguments();
        parsed.withoutArguments = args.length == 0;
        try {
            parsed.check(new CommandLine(parsed)
                    .setExpandAtFiles(false)
                    .setOverwrittenOptionsAllowed(true)
                    .registerConverter(Kafka.class, Arguments::parseKafka)
                    .registerConverter(Charset.class, Arguments::parseEncoding)
                    .parseArgs(args));
        } catch (ParameterException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
        return parsed;
    }

    private void check(ParseResult given) {
        if (application != null) {
            require(
                    List.of("kips", "loop", "share").contains(application)
                            && given.originalArgs().indexOf(application) == 0,
                    "unknown argument " + application);
        }
        require(!onlyTour() || help || given.matchedOptions().isEmpty(), "kips takes no options");
        require(input != null || !given.hasMatchedOption("--encoding"), "--encoding needs --input");
        requireRange("--rate", rate, 100, 100_000);
        requireRange("--seconds", seconds, 0, 600);
        requireRange("--brokers", brokers, 1, 3);
        if (bootstrapServers == null) {
            require(!keep, "--keep needs --bootstrap-servers: the demo stops the brokers it starts");
            return;
        }
        checkServers(bootstrapServers);
        for (String start : List.of("--kafka", "--brokers")) {
            require(
                    !given.hasMatchedOption(start),
                    start + " starts a cluster, --bootstrap-servers uses an existing one: remove one of these options");
        }
    }

    private static void checkServers(String servers) {
        String option = "--bootstrap-servers " + servers;
        for (String server : servers.split(",", -1)) {
            require(server.matches("\\S+:\\d{1,5}"), option + " must have the form HOST:PORT[,HOST:PORT...]");
            int port = Integer.parseInt(server.substring(server.lastIndexOf(':') + 1));
            require(port >= 1 && port <= MAX_PORT, option + ": the port " + port + " must be from 1 to " + MAX_PORT);
        }
    }

    private static Kafka parseKafka(String value) {
        return switch (value) {
            case "reference" -> Kafka.REFERENCE;
            case "apache" -> Kafka.APACHE;
            default -> throw new TypeConversionException(value + " must be reference or apache");
        };
    }

    private static Charset parseEncoding(String name) {
        try {
            return Charset.forName(name);
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException(name + " must be the name of an encoding, such as windows-1252");
        }
    }

    private static void requireRange(String option, int value, int from, int to) {
        require(value >= from && value <= to, option + " " + value + " must be a number from " + from + " to " + to);
    }

    private static void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new IllegalArgumentException(otherwise);
        }
    }

    /** {@return whether to print {@link #usage()} only} */
    public boolean help() {
        return help;
    }

    /** {@return whether the demo begins with the tour of the four KIPs} */
    public boolean tour() {
        return withoutArguments || onlyTour();
    }

    /** {@return whether the demo ends after the tour} */
    public boolean onlyTour() {
        return "kips".equals(application);
    }

    /** {@return the file with the rows, if one was given} */
    public Optional<Path> input() {
        return Optional.ofNullable(input);
    }

    /** {@return the encoding of the {@link #input()}} */
    public Charset encoding() {
        return encoding;
    }

    Mode mode() {
        if (!share()) {
            return application == null ? Mode.CONSUMER_GROUP : Mode.LOOP;
        }
        boolean hasKip1289 = bootstrapServers == null && kafka == Kafka.REFERENCE;
        return hasKip1289 ? Mode.SHARE_GROUP : Mode.SHARE_GROUP_WITH_LEDGER;
    }

    boolean share() {
        return "share".equals(application);
    }

    Optional<String> bootstrapServers() {
        return Optional.ofNullable(bootstrapServers);
    }

    Kafka kafka() {
        return kafka;
    }

    int brokers() {
        return brokers;
    }

    int rate() {
        return rate;
    }

    int seconds() {
        return seconds;
    }

    boolean keep() {
        return keep;
    }
}
