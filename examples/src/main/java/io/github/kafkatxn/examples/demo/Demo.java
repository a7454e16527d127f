package io.github.kafkatxn.examples.demo;

import io.github.kafkatxn.deadletter.DeadLetters;
import io.github.kafkatxn.deadletter.DeadLettersException;
import io.github.kafkatxn.examples.demo.RecordCounts.Verdict;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaException;

/**
 * Starts brokers and several instances of the application, sends rows, makes things fail, then measures the speed and
 * counts the outputs. Runs once.
 */
public final class Demo {
    private static final int BACKLOG = 10_000;

    private final Arguments arguments;
    private final Rows rows;
    private final PrintStream out;
    private final PrintStream err;
    private final Console console;
    private final Signal signal = new Signal();
    private final RecordCounts outputs = new RecordCounts();
    private final Resources resources;
    private final Path logs;
    private final List<InstanceProcess> instances = new ArrayList<>();
    private int sent;
    private long recordsPerSecond;
    private boolean complete;

    /**
     * Creates the demo.
     *
     * @param arguments the options of the user
     * @param rows the input
     * @param out receives the progress and the result
     * @param err receives failures
     */
    public Demo(Arguments arguments, Rows rows, PrintStream out, PrintStream err) {
        this.arguments = arguments;
        this.rows = rows;
        this.out = out;
        this.err = err;
        this.console = new Console(out, Console.isTerminal(out));
        this.resources = new Resources((arguments.share() ? "row-workers-" : "rows-to-events-")
                + UUID.randomUUID().toString().substring(0, 8));
        this.logs = ChildJvm.buildFolder().resolve("demo").resolve(resources.run());
    }

    /**
     * Runs the demo. If any row was sent, the last line on {@code out} is the result.
     *
     * @return 0 if every row came out as guaranteed, otherwise 1
     */
    public int run() {
        try (ShutdownHook hook = new ShutdownHook(signal)) {
            try (console) {
                Files.createDirectories(logs);
                runOnCluster();
            } catch (DemoFailure
                    | DeadLettersException
                    | KafkaException
                    | IllegalStateException
                    | UncheckedIOException
                    | IOException e) {
                err.println("FAILED: " + (hook.isRunning() ? "the JVM was stopped before the end" : message(e)));
                err.println("Logs of the instances: " + logs);
            }
            return sent > 0 && printResult() ? 0 : 1;
        }
    }

    /** If a client cannot be created, only the cause says why. */
    private static String message(Exception e) {
        return e instanceof KafkaException && e.getCause() != null
                ? e.getMessage() + ": " + e.getCause().getMessage()
                : String.valueOf(e.getMessage());
    }

    private void runOnCluster() {
        if (arguments.bootstrapServers().isPresent()) {
            runOn(arguments.bootstrapServers().get(), Optional.empty());
            return;
        }
        try (StartedKafka kafka = StartedKafka.start(arguments, console)) {
            runOn(kafka.bootstrapServers(), Optional.of(kafka));
        }
    }

    private void runOn(String servers, Optional<StartedKafka> kafka) {
        console.line("brokers: " + servers + "; logs of the instances: " + logs);
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", servers))) {
            // With three instances for two partitions, two instances share a partition.
            resources.create(admin, arguments.share() ? 2 : 4, arguments.mode());
            try (OutputReader reader = new OutputReader(servers, resources, outputs, signal);
                    RowProducer producer =
                            new RowProducer(servers, resources.rows().name(), rows.lines(), outputs, signal)) {
                reader.start();
                producer.sendBacklog(BACKLOG);
                console.line("FAULT  sent a backlog of " + BACKLOG + " rows, of which the same 1 % always fail");
                startInstances(servers, arguments.share() ? 3 : 2);
                process(producer, kafka, resources.letters(servers));
                instances.forEach(InstanceProcess::stop);
                instances.forEach(InstanceProcess::awaitStopped);
                reader.finish(admin);
                complete = true;
            } finally {
                instances.forEach(InstanceProcess::close);
                if (kafka.isEmpty() && !arguments.keep()) {
                    delete(admin);
                }
            }
        }
    }

    private void delete(Admin admin) {
        try {
            resources.delete(admin, arguments.mode());
        } catch (DemoFailure e) {
            err.println("The topics or the group " + resources.run() + " may remain: " + e.getMessage());
        }
    }

    private void startInstances(String servers, int count) {
        IntStream.rangeClosed(1, count)
                .mapToObj(number -> new InstanceProcess(
                        "instance " + number,
                        ChildJvm.command(Instance.class, instanceArguments(servers, number)),
                        logs.resolve("instance-" + number + ".log"),
                        signal))
                .forEach(instances::add);
        instances.forEach(InstanceProcess::start);
    }

    private List<String> instanceArguments(String servers, int number) {
        return Stream.concat(
                        Stream.of(arguments.mode().name(), servers, resources.run(), Integer.toString(number)),
                        rows.columns().stream())
                .toList();
    }

    private void process(RowProducer producer, Optional<StartedKafka> kafka, DeadLetters letters) {
        console.follow(() -> "sent " + producer.sent() + ", committed " + (outputs.different() - outputs.dead())
                + ", dead-lettered " + outputs.dead());
        DemoFaults faults = new DemoFaults(kafka, resources.group(), instances, producer, outputs, signal, console);
        try {
            // No new rows arrive meanwhile, so the instances must get past the bad rows with the backlog alone.
            faults.awaitOutputs(BACKLOG);
            console.line("       the backlog has come out, with " + outputs.dead() + " dead letters");
            console.line(instances.size() + " instances process " + arguments.rate() + " rows per second");
            producer.start(arguments.rate());
            faults.sendMalformedRows();
            faults.deployBrokenVersion(letters);
            faults.disturbProcesses();
            if (arguments.seconds() > 0) {
                runAtFullSpeed(producer, faults);
            }
        } finally {
            sent = producer.stop();
        }
        faults.awaitOutputs(sent);
        console.close();
        console.line("all rows have come out; stopping the instances");
    }

    private void runAtFullSpeed(RowProducer producer, DemoFaults faults) {
        console.line("no more faults; " + arguments.seconds() + " s at full speed");
        long start = System.nanoTime();
        int before = outputs.different();
        int nextRow = outputs.complete() + 1;
        producer.fullSpeed();
        signal.pause(Duration.ofSeconds(arguments.seconds()));
        // On a busy machine, the first commit can take longer than these seconds.
        faults.awaitOutputs(nextRow);
        double seconds = (System.nanoTime() - start) / 1e9;
        recordsPerSecond = (long) Math.ceil((outputs.different() - before) / seconds);
    }

    private boolean printResult() {
        List<Map<String, Long>> counters =
                instances.stream().map(InstanceProcess::counters).toList();
        Verdict verdict = outputs.verdict(sent, complete);
        out.println();
        out.print(Report.table(counters));
        out.println("An instance cannot report the last moments before it is killed, so these sums can be too low.");
        out.println("They also count the dead letters of the broken version, which were replayed later.");
        out.println();
        if (recordsPerSecond > 0) {
            out.println("full speed: " + recordsPerSecond
                    + " records/s; producer, brokers, instances and consumer share this machine");
        }
        out.print(verdict.details());
        out.println(verdict.line());
        out.flush();
        return verdict.correct();
    }
}
