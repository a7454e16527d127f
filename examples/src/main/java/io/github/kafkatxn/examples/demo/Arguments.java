package io.github.kafkatxn.examples.demo;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The arguments of the demo. */
public final class Arguments {
    /** The output of {@code --help}. */
    public static final String USAGE = """
            Runs an exactly-once application in several processes, makes processes and brokers fail, and counts the outputs.

            mvn -q -pl examples -am compile exec:java [-Dexec.args="[loop|share] OPTIONS"]

              loop                          use a RecordLoop instead of a processor. Its broken version has a wrong serde
              share                         use a share group (KIP-932): three instances share two partitions. They use
                                            KIP-1289 on the reference cluster, and a ledger topic on other brokers

              --input FILE                  the rows to process, in UTF-8 or Windows-1252: a .csv file with column names
                                            in its first line, or any other text with one row a line. Commas, semicolons,
                                            tabs or bars may separate the fields. The demo reads the rows again and
                                            again. Default: 10,000 wildlife strike reports (FAA)
              --rate N                      rows per second during the faults, 100 to 100000. Default 1000
              --seconds S                   how long to run at full speed after the faults, 0 to 600. Default 5
              --kafka reference|apache      start the reference cluster in this process, or Apache Kafka in child
                                            processes. Default reference
              --brokers N                   how many brokers to start, 1 to 3. Default 3
              --bootstrap-servers HOST:PORT[,HOST:PORT...]
                                            use an existing cluster. The demo creates topics with unique names, deletes
                                            them at the end, and does not stop any broker
              --keep                        do not delete the topics
              --help                        print this text

            Exit status: 0 if every row came out as guaranteed, 1 if not, 2 if an argument is wrong.
            """;

    private static final int MAX_PORT = 65_535;

    /** The kind of cluster to start. */
    enum Kafka {
        /** The reference cluster, in this process. */
        REFERENCE,
        /** Apache Kafka, in child processes. */
        APACHE
    }

    private final Mode application;
    private @Nullable String bootstrapServers;
    private @Nullable Path input;
    private Kafka kafka = Kafka.REFERENCE;
    private int brokers = 3;
    private int rate = 1_000;
    private int seconds = 5;
    private boolean keep;
    private boolean help;

    private Arguments(Mode application) {
        this.application = application;
    }

    /**
     * Parses the arguments.
     *
     * @param args the words of the command line
     * @return the parsed arguments
     * @throws IllegalArgumentException if one is wrong; the message names it and the allowed values
     */
    public static Arguments parse(String... args) {
        Deque<String> left = new ArrayDeque<>(List.of(args));
        Arguments parsed = new Arguments(application(left));
        Set<String> given = new HashSet<>();
        while (!left.isEmpty()) {
            String option = nextOption(left);
            given.add(option);
            parsed.read(option, left);
        }
        for (String start : List.of("--kafka", "--brokers")) {
            if (parsed.bootstrapServers != null && given.contains(start)) {
                throw new IllegalArgumentException(start
                        + " starts a cluster, --bootstrap-servers uses an existing one: remove one of these options");
            }
        }
        if (parsed.bootstrapServers == null && parsed.keep) {
            throw new IllegalArgumentException(
                    "--keep needs --bootstrap-servers: the demo stops the brokers it starts");
        }
        return parsed;
    }

    /** Removes the first word if it names an application. */
    private static Mode application(Deque<String> left) {
        String first = left.peekFirst();
        if (!"loop".equals(first) && !"share".equals(first)) {
            return Mode.CONSUMER_GROUP;
        }
        return left.removeFirst().equals("loop") ? Mode.LOOP : Mode.SHARE_GROUP;
    }

    /** Removes the next option. If it has the form {@code --option=value}, its value becomes the next word. */
    private static String nextOption(Deque<String> left) {
        String first = left.removeFirst();
        int equals = first.indexOf('=');
        if (!first.startsWith("--") || equals < 0) {
            return first;
        }
        left.addFirst(first.substring(equals + 1));
        return first.substring(0, equals);
    }

    private void read(String option, Deque<String> left) {
        switch (option) {
            case "--bootstrap-servers" -> bootstrapServers = servers(value(option, left));
            case "--kafka" -> kafka = kafka(value(option, left));
            case "--brokers" -> brokers = number(option, value(option, left), 1, 3);
            case "--input" -> input = Path.of(value(option, left));
            case "--rate" -> rate = number(option, value(option, left), 100, 100_000);
            case "--seconds" -> seconds = number(option, value(option, left), 0, 600);
            case "--keep" -> keep = true;
            case "--help", "-h" -> help = true;
            default -> throw new IllegalArgumentException("unknown argument " + option);
        }
    }

    private static String value(String option, Deque<String> left) {
        if (left.isEmpty() || left.getFirst().startsWith("--")) {
            throw new IllegalArgumentException(option + " needs a value");
        }
        return left.removeFirst();
    }

    private static int number(String option, String value, int from, int to) {
        if (value.matches("\\d{1,9}")) {
            int number = Integer.parseInt(value);
            if (number >= from && number <= to) {
                return number;
            }
        }
        throw new IllegalArgumentException(option + " " + value + " must be a number from " + from + " to " + to);
    }

    private static Kafka kafka(String value) {
        return switch (value) {
            case "reference" -> Kafka.REFERENCE;
            case "apache" -> Kafka.APACHE;
            default -> throw new IllegalArgumentException("--kafka " + value + " must be reference or apache");
        };
    }

    private static String servers(String value) {
        for (String server : value.split(",", -1)) {
            if (!server.matches("\\S+:\\d{1,5}")) {
                throw new IllegalArgumentException(
                        "--bootstrap-servers " + value + " must have the form HOST:PORT[,HOST:PORT...]");
            }
            int port = Integer.parseInt(server.substring(server.lastIndexOf(':') + 1));
            if (port < 1 || port > MAX_PORT) {
                throw new IllegalArgumentException(
                        "--bootstrap-servers " + value + ": the port " + port + " must be from 1 to " + MAX_PORT);
            }
        }
        return value;
    }

    /** {@return whether to print {@link #USAGE} only} */
    public boolean help() {
        return help;
    }

    /** {@return the file with the rows, if one was given} */
    public Optional<Path> input() {
        return Optional.ofNullable(input);
    }

    Mode mode() {
        boolean hasKip1289 = bootstrapServers == null && kafka == Kafka.REFERENCE;
        return share() && !hasKip1289 ? Mode.SHARE_GROUP_WITH_LEDGER : application;
    }

    boolean share() {
        return application.isShareGroup();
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
