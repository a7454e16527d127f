package io.github.kafkatxn.contract.promise;

import io.github.kafkatxn.loop.LoopListener;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.RecordTransform;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.TransactionListener;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntConsumer;
import java.util.function.UnaryOperator;

/** The settings and the code of an {@link Application}. */
final class Setup {

    record Input(Topic<String, String> topic, RecordTransform<String, String> transform) {}

    final Map<String, Object> connection;
    final String group;
    final Map<String, Input> inputs = new LinkedHashMap<>();
    final Map<String, Object> consumerProperties = new HashMap<>();
    final Map<String, Object> producerProperties = new HashMap<>();
    final List<TransactionListener> listeners = new ArrayList<>();
    final List<UnaryOperator<ProcessorBuilder<ExactlyOnceProcessor>>> processorOptions = new ArrayList<>();
    Optional<String> instance = Optional.empty();
    Optional<String> deadLetterTopic = Optional.empty();
    Optional<Duration> loopCallTimeout = Optional.empty();
    Optional<Integer> maxAttempts = Optional.empty();
    Optional<Integer> maxDeadLettersInARow = Optional.empty();
    Optional<LoopListener> loopListener = Optional.empty();
    IntConsumer bulkCall = records -> {};
    Duration shutdownTimeout = Duration.ofSeconds(8);

    private final ApplicationKind kind;

    Setup(ApplicationKind kind, Map<String, Object> connection, String group) {
        this.kind = kind;
        this.connection = connection;
        this.group = group;
    }

    /** {@return the id of the first producer of an instance} The loops of the tests copy the processor's format. */
    static String transactionalId(String group, String instance) {
        return group + "/" + instance + "/0/0";
    }

    Setup on(Topic<String, String> topic, RecordTransform<String, String> transform) {
        inputs.put(topic.name(), new Input(topic, transform));
        return this;
    }

    Setup consumerProperty(String name, Object value) {
        consumerProperties.put(name, value);
        return this;
    }

    Setup producerProperty(String name, Object value) {
        producerProperties.put(name, value);
        return this;
    }

    Setup listener(TransactionListener listener) {
        listeners.add(listener);
        return this;
    }

    /** Without a name, each start has other transactional ids. */
    Setup instance(String name) {
        instance = Optional.of(name);
        return this;
    }

    /** A kind without dead letters ignores the topic. */
    Setup deadLetterTopic(String topic) {
        deadLetterTopic = Optional.of(topic);
        return this;
    }

    /** A kind without dead letters ignores the number. */
    Setup maxAttempts(int attempts) {
        maxAttempts = Optional.of(attempts);
        return ifProcessor(builder -> builder.maxAttempts(attempts));
    }

    Setup maxDeadLettersInARow(int letters) {
        maxDeadLettersInARow = Optional.of(letters);
        return ifProcessor(builder -> builder.maxDeadLettersInARow(letters));
    }

    Setup loopListener(LoopListener listener) {
        loopListener = Optional.of(listener);
        return this;
    }

    /** The loop for lists makes this call with the size of each list. */
    Setup bulkCall(IntConsumer call) {
        bulkCall = call;
        return this;
    }

    Setup shutdownTimeout(Duration timeout) {
        shutdownTimeout = timeout;
        return this;
    }

    Setup loopCallTimeout(Duration timeout) {
        loopCallTimeout = Optional.of(timeout);
        return this;
    }

    /** Sets an option that a loop does not have. */
    Setup ifProcessor(UnaryOperator<ProcessorBuilder<ExactlyOnceProcessor>> option) {
        processorOptions.add(option);
        return this;
    }

    Application start() {
        return kind.start(this);
    }
}
