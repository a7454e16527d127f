package io.github.kafkatxn.spring;

import io.github.kafkatxn.deadletter.DeadLetters;
import io.github.kafkatxn.internal.client.ByteInterceptors;
import io.github.kafkatxn.internal.config.ContextClassLoader;
import io.github.kafkatxn.processor.DeadLetterResult;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.PartitionStatus;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ShareProcessor;
import io.github.kafkatxn.processor.internal.ProcessorAccess;
import io.github.kafkatxn.processor.internal.preflight.RenamedGroupCheck;
import io.github.kafkatxn.processor.internal.settings.Settings;
import io.github.kafkatxn.result.PreflightProblem;
import io.github.kafkatxn.spring.FailureProperties.Letters;
import io.github.kafkatxn.spring.ProcessorStatus.State;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Controls the processor of one {@link ProcessorDefinition} in this instance. Each start builds a new
 * {@link Processor}.
 *
 * <p>Any thread may call the methods, except for the threads of the processor itself. {@link #pause}, {@link #resume}
 * and {@link #restart} wait for each other.
 */
public final class ManagedProcessor {
    private static final Logger LOG = LoggerFactory.getLogger(ManagedProcessor.class);

    private final String name;
    private final ProcessorDefinition definition;
    private final ProcessorProperties properties;
    private final ProcessorFactory factory;
    private final @Nullable ClassLoader classLoader = Thread.currentThread().getContextClassLoader();
    private volatile StatusTracker tracker = new StatusTracker();
    private volatile @Nullable Processor processor;
    private volatile @Nullable Thread preparation;
    private final Object lock = new Object();
    private volatile boolean contextRunning;

    /** The processor was started, and is not paused. */
    private boolean shouldRun;

    ManagedProcessor(
            String name, ProcessorDefinition definition, ProcessorProperties properties, ProcessorFactory factory) {
        this.name = name;
        this.definition = definition;
        this.properties = properties;
        this.factory = factory;
        tracker.expectStop();
    }

    /** {@return the current status} Does not wait for a broker or a restart. */
    public ProcessorStatus status() {
        Map<String, Long> positions = new TreeMap<>();
        if (processor instanceof ExactlyOnceProcessor member) {
            member.positions().forEach((partition, offset) -> positions.put(partition.toString(), offset));
        }
        return tracker.status(positions);
    }

    /**
     * {@return the {@linkplain ExactlyOnceProcessor#status status of each partition} of this instance} In a share
     * group, that is its {@linkplain ShareProcessor#status oldest record}. It is empty if the processor does not run.
     * Does not wait for a broker or a restart.
     */
    public List<PartitionStatus> partitions() {
        if (processor instanceof ShareProcessor member) {
            return member.status();
        }
        return processor instanceof ExactlyOnceProcessor member ? member.status() : List.of();
    }

    /**
     * {@return the dead letters of the group, with the properties {@code dead-letters.*}} The processor does not have
     * to run.
     *
     * @throws IllegalStateException if the processor has no dead-letter topic
     */
    public DeadLetters deadLetters() {
        return ContextClassLoader.with(classLoader, () -> deadLetters(currentOrUnstarted()));
    }

    /**
     * The processor also guesses former groups by their names. Another service with the same bean name could share the
     * dead-letter topic, so only the listed groups may lose their dead letters to this one.
     */
    private DeadLetters deadLetters(Processor source) {
        return KafkaTxnProperties.withPrefixInErrors(
                "kafka-txn.processors." + name + ".dead-letters",
                () -> properties
                        .deadLetters()
                        .build(source.deadLetters().formerGroups(properties.formerGroups()::contains)));
    }

    /**
     * Turns the record that blocks a partition into a dead letter; see {@link ExactlyOnceProcessor#deadLetter}.
     *
     * @param partition one of {@link #partitions()}
     * @param offset the offset for which it waits
     * @return whether the dead letter was written, or why not
     * @throws IllegalStateException if the processor does not run, uses a share group, or has no dead-letter topic
     * @throws InterruptedException if the thread is interrupted. The request may still take effect
     */
    public DeadLetterResult deadLetter(TopicPartition partition, long offset) throws InterruptedException {
        return requireConsumerGroup("in which no record blocks a partition").deadLetter(partition, offset);
    }

    private ExactlyOnceProcessor requireConsumerGroup(String otherwise) {
        if (requireStarted() instanceof ExactlyOnceProcessor member) {
            return member;
        }
        throw new IllegalStateException("the processor " + name + " uses a share group, " + otherwise);
    }

    boolean replaysToInputTopics() {
        return properties.deadLetters().replayToInputTopics();
    }

    int suspendedRecords() {
        return tracker.suspendedRecords();
    }

    /**
     * Runs the {@linkplain Processor#preflight preflight check} now. Waits at most for {@code preflight-timeout}, and
     * does not disturb the running processor.
     *
     * @return the problems, errors first
     */
    public List<PreflightProblem> preflight() {
        return ContextClassLoader.with(classLoader, () -> preflight(currentOrUnstarted()));
    }

    ProcessorProperties properties() {
        return properties;
    }

    /** {@return the settings from all four sources} Calls the definition if the processor has never started. */
    Settings settings() {
        return ContextClassLoader.with(classLoader, () -> ProcessorAccess.settings(currentOrUnstarted()));
    }

    /** A processor that was never started has nothing to close. */
    private Processor currentOrUnstarted() {
        Processor current = processor;
        return current != null ? current : factory.build(name, definition, properties, new StatusTracker());
    }

    private List<PreflightProblem> preflight(Processor checked) {
        return KafkaTxnProperties.withPrefixInErrors(
                "kafka-txn.processors." + name + ".preflight-timeout",
                () -> checked.preflight(properties.preflightTimeout(), properties.namedOutputTopics()));
    }

    /**
     * Pauses the processor until {@link #resume} or the next start; see {@link Processor#pause()}.
     *
     * @throws IllegalStateException if the processor is stopped or has failed
     */
    public void pause() {
        synchronized (lock) {
            requireStarted().pause();
            LOG.info("{}: pausing the processor", name);
            tracker.setPaused(true);
            shouldRun = false;
        }
    }

    /**
     * Ends a pause. Does nothing if the processor runs.
     *
     * @throws IllegalStateException if the processor is stopped or has failed
     */
    public void resume() {
        synchronized (lock) {
            requireStarted().resume();
            if (state() == State.PAUSED) {
                LOG.info("{}: resuming the processor", name);
                shouldRun = true;
                tracker.setPaused(false);
            }
        }
    }

    /**
     * Pauses one topic until {@link #resume(String)} or the next start; see {@link ExactlyOnceProcessor#pause(String)}.
     *
     * @param topic an input, retry or replay topic
     * @throws IllegalStateException if the processor is stopped, has failed, or uses a share group
     * @throws IllegalArgumentException if the processor does not read such a topic
     */
    public void pause(String topic) {
        synchronized (lock) {
            requireConsumerGroup("which cannot pause one topic").pause(topic);
            LOG.info("{}: pausing the topic {}", name, topic);
        }
    }

    /**
     * Ends the pause of one topic. Does nothing if that topic is not paused.
     *
     * @param topic an input, retry or replay topic
     * @throws IllegalStateException if the processor is stopped, has failed, or uses a share group
     * @throws IllegalArgumentException if the processor does not read such a topic
     */
    public void resume(String topic) {
        synchronized (lock) {
            requireConsumerGroup("which cannot pause one topic").resume(topic);
            LOG.info("{}: resuming the topic {}", name, topic);
        }
    }

    /**
     * Changes the rate limit until the next start, which uses the property {@code rate-limit} again; see
     * {@link Processor#setRateLimit}.
     *
     * @param transformsPerSecond above 0; {@link Double#POSITIVE_INFINITY} removes the limit
     * @throws IllegalStateException if the processor is stopped or has failed
     * @throws IllegalArgumentException if the limit is not above 0
     */
    public void setRateLimit(double transformsPerSecond) {
        requireStarted().setRateLimit(transformsPerSecond);
    }

    /**
     * Stops the processor if it runs, and starts a new one. Waits at most for {@code shutdown-timeout} and
     * {@code preflight-timeout}, which applies once more for each of {@code create-topics} and {@code configure-group}.
     *
     * @throws IllegalStateException if the application context is not running, or if {@code configure-group} fails
     * @throws IllegalArgumentException if a setting is not valid; the old processor then continues
     */
    public void restart() {
        synchronized (lock) {
            if (!contextRunning) {
                throw contextNotRunning();
            }
            try {
                CompletableFuture.runAsync(this::replaceProcessor, this::startThread)
                        .join();
                shouldRun = true;
            } catch (CompletionException e) {
                throw e.getCause() instanceof RuntimeException cause ? cause : e;
            }
        }
    }

    /** The threads of a processor inherit the daemon flag and the class loader of the thread that starts them. */
    private void startThread(Runnable task) {
        Thread thread = new Thread(task, "kafka-txn-start " + name);
        thread.setDaemon(false);
        thread.setContextClassLoader(classLoader);
        thread.start();
    }

    private void replaceProcessor() {
        StatusTracker nextTracker = new StatusTracker();
        Processor next = factory.build(name, definition, properties, nextTracker);
        requireByteInterceptors(ProcessorAccess.settings(next));
        // Invalid properties of the dead letters fail the start.
        DeadLetters letters = properties.deadLetters().equals(Letters.DEFAULTS) ? null : deadLetters(next);
        if (properties.createTopics()) {
            createTopics(next);
        }
        if (properties.configureGroup() && next instanceof ShareProcessor share) {
            configureGroup(share);
        }
        List<PreflightProblem> problems = preflight(next);
        requireSameGroup(problems);
        // Other errors do not prevent the start: the processor waits for a missing topic, and stops at the rest.
        nextTracker.setPreflight(problems);
        stop();
        tracker = nextTracker;
        processor = next;
        // The shutdown may have begun meanwhile. If it begins after this check, requestStop() sees the new processor.
        if (!contextRunning) {
            stop();
            throw contextNotRunning();
        }
        next.start();
        if (letters != null && properties.deadLetters().replayedByGroup() != null) {
            Thread thread = new Thread(() -> prepare(letters), "kafka-txn-dead-letters " + name);
            thread.setDaemon(true);
            preparation = thread;
            thread.start();
        }
    }

    /** The start of the new processor would refuse them only after the old one has stopped. */
    private void requireByteInterceptors(Settings settings) {
        ByteInterceptors.problem(settings.producer.properties(), settings.consumerProperties)
                .ifPresent(problem -> {
                    throw new IllegalArgumentException("kafka-txn.processors." + name + ": " + problem);
                });
    }

    /** The brokers delete the offsets of {@code replayed-by-group} after some days, so each start stores them. */
    private void prepare(DeadLetters letters) {
        try {
            letters.prepare();
        } catch (RuntimeException e) {
            // A stop has interrupted any other thread.
            if (Thread.currentThread().equals(preparation)) {
                LOG.warn(
                        "{}: could not store the offsets of dead-letters.replayed-by-group. The processor continues."
                                + " The next start, replay or discard tries again",
                        name,
                        e);
            }
        }
    }

    /** A failure does not prevent the start, because the topics may exist, and the brokers may be away only briefly. */
    private void createTopics(Processor next) {
        try {
            KafkaTxnProperties.withPrefixInErrors("kafka-txn.processors." + name + ".preflight-timeout", () -> {
                next.createTopics(properties.preflightTimeout());
                return next;
            });
        } catch (KafkaException e) {
            LOG.warn(
                    "{}: create-topics has failed. The processor starts if its topics exist. The next start or restart"
                            + " tries again",
                    name,
                    e);
        }
    }

    /** A failure prevents the start, because a group with the old settings would skip records for good. */
    private void configureGroup(ShareProcessor share) {
        String prefix = "kafka-txn.processors." + name;
        try {
            KafkaTxnProperties.withPrefixInErrors(prefix + ".preflight-timeout", () -> {
                share.configureGroup(properties.preflightTimeout());
                return share;
            });
        } catch (KafkaException e) {
            throw new IllegalStateException(prefix + ".configure-group: " + e.getMessage(), e);
        }
    }

    /** A failed start ends a rolling deployment while the instances with the old group id still run. */
    private void requireSameGroup(List<PreflightProblem> problems) {
        for (PreflightProblem problem : problems) {
            if (problem.message().startsWith(RenamedGroupCheck.RENAMED)) {
                throw new IllegalArgumentException("kafka-txn.processors." + name + ": " + problem.message());
            }
        }
    }

    private IllegalStateException contextNotRunning() {
        return new IllegalStateException(
                "cannot start the processor " + name + ": the application context is not running");
    }

    /** Does not wait for the processor, and at most one second for its listeners, which might call System.exit. */
    void requestStop() {
        contextRunning = false;
        tracker.expectStop();
        Processor current = processor;
        if (current != null) {
            // stop() calls the listeners, and System.exit in a listener would block the shutdown hook forever.
            CompletableFuture.runAsync(current::stop, this::startThread)
                    .completeOnTimeout(null, 1, TimeUnit.SECONDS)
                    .join();
        }
    }

    State state() {
        return tracker.state();
    }

    void contextStarted() {
        synchronized (lock) {
            contextRunning = true;
            // Spring stops a cached test context and starts it again, but does not repeat its ApplicationRunners.
            if (properties.autoStartup() || shouldRun) {
                restart();
            }
        }
    }

    void contextStopped() {
        synchronized (lock) {
            contextRunning = false;
            stop();
            tracker.setPaused(false);
        }
    }

    private void stop() {
        Thread preparing = preparation;
        preparation = null;
        if (preparing != null) {
            preparing.interrupt();
        }
        tracker.expectStop();
        Processor current = processor;
        if (current != null) {
            current.close();
        }
    }

    private Processor requireStarted() {
        State state = state();
        Processor current = processor;
        if (current == null || state == State.STOPPED || state == State.FAILED) {
            throw new IllegalStateException("the processor " + name + " is " + state + "; restart it first");
        }
        return current;
    }
}
