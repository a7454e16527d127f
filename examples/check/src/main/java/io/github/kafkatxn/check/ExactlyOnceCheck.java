package io.github.kafkatxn.check;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Runs an application twice without a fault, and then with each fault at each of its transactional requests. All runs
 * must commit the same outputs. Not thread-safe.
 *
 * <p>Each input topic has two partitions. Half of the inputs wait before the start (stage 1), and then a single one
 * arrives (stage 2). The rest (stage 3) gets only {@code ERROR} and {@code CRASH_BEFORE}; give it keys of both
 * partitions.
 */
public final class ExactlyOnceCheck {
    /** A run mostly waits. */
    private static final int PARALLEL_RUNS = 8;

    private final String group;
    private final List<String> outputTopics;
    private final List<Workload.Input> inputs = new ArrayList<>();
    private final List<Function<Workload, String>> expectations = new ArrayList<>();
    private BiFunction<String, byte[], String> describeValue = (topic, value) -> Workload.describe(value);
    private Duration lateBy = Duration.ofSeconds(5);
    private Pattern only = Pattern.compile(System.getProperty("check.only", ".*"));
    private Consumer<String> progress = System.out::println;

    /** Takes the consumer group of the application, and all topics that it writes. */
    public ExactlyOnceCheck(String group, String... outputTopics) {
        this.group = group;
        this.outputTopics = List.of(outputTopics);
    }

    /** Adds an input. The check needs at least three, and their keys spread them over two partitions. */
    public ExactlyOnceCheck input(String topic, String key, String value) {
        return input(topic, key.getBytes(StandardCharsets.UTF_8), value.getBytes(StandardCharsets.UTF_8), Map.of());
    }

    /** Adds an input of any format. */
    public ExactlyOnceCheck input(
            String topic, byte @Nullable [] key, byte @Nullable [] value, Map<String, byte[]> headers) {
        inputs.add(new Workload.Input(topic, key, value, headers));
        return this;
    }

    /** Adds an output that a run without a fault must commit. State all outputs, in any order, or none. */
    public ExactlyOnceCheck expect(String topic, String key, String value) {
        return expect(topic, key.getBytes(StandardCharsets.UTF_8), value.getBytes(StandardCharsets.UTF_8));
    }

    /** Adds an expected output of any format. {@link #compareValuesBy} applies to expected values too. */
    public ExactlyOnceCheck expect(String topic, byte @Nullable [] key, byte @Nullable [] value) {
        if (!outputTopics.contains(topic)) {
            throw new IllegalArgumentException(topic + " is not one of the output topics " + outputTopics);
        }
        expectations.add(workload -> workload.expectedOutput(topic, key, value));
        return this;
    }

    /** Compares a text instead of the bytes of each output. Several threads call the function with topic and value. */
    public ExactlyOnceCheck compareValuesBy(BiFunction<String, byte[], String> text) {
        describeValue = text;
        return this;
    }

    /**
     * Tries only the faults whose whole name matches. The default is the system property {@code check.only}, or all.
     */
    public ExactlyOnceCheck only(String regex) {
        only = Pattern.compile(regex);
        return this;
    }

    /** Sets the delay of a late response, by default 5 s. It must be longer than the application's own timeouts. */
    public ExactlyOnceCheck lateBy(Duration delay) {
        lateBy = delay;
        return this;
    }

    /** Sets the receiver of one line for each run. The default prints it. */
    public ExactlyOnceCheck progress(Consumer<String> lines) {
        progress = lines;
        return this;
    }

    /** Blocks until the first counterexample, or until all runs have passed. */
    public Verdict run(Application application) throws InterruptedException {
        if (inputs.size() < Workload.STAGES) {
            throw new IllegalStateException(
                    "The check needs at least " + Workload.STAGES + " inputs, but has " + inputs.size());
        }
        Workload workload = new Workload(group, List.copyOf(inputs), outputTopics, describeValue, lateBy);
        List<String> expected =
                expectations.stream().map(output -> output.apply(workload)).toList();
        var pool =
                new ThreadPoolExecutor(PARALLEL_RUNS, PARALLEL_RUNS, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>());
        try {
            return new Search(
                            scenario -> pool.submit(() -> Run.play(application, workload, scenario)),
                            expected,
                            only,
                            progress)
                    .verdict();
        } finally {
            // The started runs end by themselves, so that they leave no client behind.
            pool.getQueue().clear();
            pool.shutdown();
            pool.awaitTermination(1, TimeUnit.HOURS);
        }
    }
}
