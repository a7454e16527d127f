package io.github.kafkatxn.examples.job;

import io.github.kafkatxn.examples.RowsToEvents;
import io.github.kafkatxn.metrics.TransactionMetrics;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.ShareProcessor;
import io.github.kafkatxn.processor.StopReason;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * One instance of the application, in a process of its own. It reports its counters on stdout, stops when it reads a
 * line from stdin, and exits at the end of stdin, so that it never outlives the job.
 */
final class Instance {
    static final String REPORT = "report ";
    static final String STOPPED = "stopped ";

    private static final Duration REPORT_INTERVAL = Duration.ofMillis(200);

    private Instance() {}

    /** The arguments are: whether to use a share group, bootstrap servers, name of the run, names of the columns. */
    public static void main(String[] args) throws InterruptedException {
        Resources resources = new Resources(args[2]);
        List<String> columns = List.of(args).subList(3, args.length);
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        TransactionMetrics metrics = TransactionMetrics.create(registry);
        try (Processor processor = builder(Boolean.parseBoolean(args[0]), args[1], resources)
                .on(resources.rows(), new RowsToEvents(columns, resources.events()))
                .deadLetterTopic(resources.deadLetters().name())
                // Fewer transactions, because the brokers and all instances share this machine.
                .commitInterval(Duration.ofMillis(100))
                .listener(metrics)
                .build()) {
            processor.start();
            Thread input = new Thread(() -> stopOnRequest(processor), "stdin");
            input.setDaemon(true);
            input.start();
            Optional<StopReason> reason = Optional.empty();
            while (reason.isEmpty()) {
                reason = processor.awaitStop(REPORT_INTERVAL);
                print(REPORT + Report.line(registry));
            }
            print(STOPPED + reason.get().kind() + ": " + reason.get().message());
        }
    }

    private static ProcessorBuilder<? extends Processor> builder(boolean share, String servers, Resources resources) {
        return share
                ? ShareProcessor.builder(servers, resources.group()).atLeastOnce()
                // The group removes a killed instance after 6 s instead of 45 s.
                : ExactlyOnceProcessor.builder(servers, resources.group())
                        .consumerProperty("session.timeout.ms", 6_000)
                        .consumerProperty("heartbeat.interval.ms", 500);
    }

    private static void stopOnRequest(Processor processor) {
        try (BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
            while (lines.readLine() != null) {
                processor.stop();
            }
        } catch (IOException e) {
            throw new UncheckedIOException("stdin cannot be read", e);
        } finally {
            Runtime.getRuntime().halt(1);
        }
    }

    private static void print(String line) {
        System.out.println(line);
        System.out.flush();
    }
}
