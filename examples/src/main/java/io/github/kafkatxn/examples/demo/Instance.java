package io.github.kafkatxn.examples.demo;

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
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * One instance of the application, in a process of its own. It reports its counters on stdout. A line on stdin stops
 * its processor or loop; if the line names a {@link Version}, that version starts. The process exits at the end of
 * stdin, so that it never outlives the demo.
 */
final class Instance {
    static final String REPORT = "report ";
    static final String STOPPED = "stopped ";
    static final String RUNS = "runs ";
    static final int MAX_DEAD_LETTERS_IN_A_ROW = 3;

    /** The group removes a killed instance after this time. */
    private static final int SESSION_MILLIS = 6_000;

    private static final int HEARTBEAT_MILLIS = 500;

    private static final Duration REPORT_INTERVAL = Duration.ofMillis(200);

    private Instance() {}

    /**
     * The arguments are: the {@link Mode}, bootstrap servers, name of the run, number of the instance, names of the
     * columns.
     */
    public static void main(String[] args) throws InterruptedException {
        Resources resources = new Resources(args[2]);
        Mode mode = Mode.valueOf(args[0]);
        RowsToEvents transform = new RowsToEvents(List.of(args).subList(4, args.length), resources.events());
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        TransactionMetrics metrics = TransactionMetrics.create(registry);
        BlockingQueue<String> requests = new LinkedBlockingQueue<>();
        Thread input = new Thread(() -> read(requests), "stdin");
        input.setDaemon(true);
        input.start();

        String request = Version.GOOD.name();
        while (!request.isEmpty()) {
            Version version = Version.valueOf(request);
            if (mode == Mode.LOOP) {
                print(RUNS + version);
                new RowLoop(resources, transform, metrics)
                        .run(args[1], args[3], version, requests::isEmpty, () -> print(REPORT + Report.line(registry)));
                request = requests.take();
                continue;
            }
            try (Processor processor = builder(mode, args[1], resources)
                    .on(resources.rows(), version.of(transform))
                    .deadLetterTopic(resources.deadLetters().name())
                    .maxDeadLettersInARow(MAX_DEAD_LETTERS_IN_A_ROW)
                    // Fewer transactions, because the brokers and all instances share this machine.
                    .commitInterval(Duration.ofMillis(100))
                    .listener(metrics)
                    .build()) {
                processor.start();
                print(RUNS + version);
                StopReason reason = awaitStop(processor, requests, registry);
                print(STOPPED + reason.kind() + ": " + reason.message());
                request = reason.isRequested() ? requests.take() : "";
            }
        }
    }

    private static StopReason awaitStop(
            Processor processor, BlockingQueue<String> requests, SimpleMeterRegistry registry)
            throws InterruptedException {
        Optional<StopReason> reason = Optional.empty();
        while (reason.isEmpty()) {
            if (!requests.isEmpty()) {
                processor.stop();
            }
            reason = processor.awaitStop(REPORT_INTERVAL);
            print(REPORT + Report.line(registry));
        }
        return reason.get();
    }

    private static ProcessorBuilder<? extends Processor> builder(Mode mode, String servers, Resources resources) {
        return switch (mode) {
            case CONSUMER_GROUP ->
                ExactlyOnceProcessor.builder(servers, resources.group())
                        .consumerProperty("session.timeout.ms", SESSION_MILLIS)
                        .consumerProperty("heartbeat.interval.ms", HEARTBEAT_MILLIS);
            case SHARE_GROUP -> ShareProcessor.builder(servers, resources.group());
            case SHARE_GROUP_WITH_LEDGER ->
                ShareProcessor.builder(servers, resources.group()).ledgerTopicPrefix(resources.ledgerPrefix());
            case LOOP -> throw new IllegalArgumentException("a loop has no processor");
        };
    }

    private static void read(BlockingQueue<String> requests) {
        try (BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
            lines.lines().forEach(requests::add);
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
