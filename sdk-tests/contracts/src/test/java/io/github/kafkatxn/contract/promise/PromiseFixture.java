package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ClusterProbe.helperConfig;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.contract.support.ReferenceClusterTarget;
import io.github.kafkatxn.processor.StopReason;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.provider.Arguments;

/** Starts applications of each kind, and closes them after the test. */
abstract class PromiseFixture extends ProcessorFixture {

    private final List<Application> applications = new CopyOnWriteArrayList<>();

    @AfterEach
    void closeApplications() {
        if (target() instanceof ReferenceClusterTarget) {
            cluster().faults().clear();
        }
        List<Application> started = List.copyOf(applications);
        applications.clear();
        assertThat(started).allSatisfy(Application::close);
    }

    /** {@return each case with each kind as its first argument} A case is one value, or {@link Arguments}. */
    static Stream<Arguments> withEachKind(Object... cases) {
        return withKinds(List.of(ApplicationKind.values()), cases);
    }

    static Stream<Arguments> withEachKindExceptPoll(Object... cases) {
        return withKinds(ApplicationKind.exceptPoll(), cases);
    }

    private static Stream<Arguments> withKinds(List<ApplicationKind> kinds, Object... cases) {
        return kinds.stream()
                .flatMap(kind -> Stream.of(cases).map(each -> {
                    Stream<Object> values =
                            each instanceof Arguments several ? Stream.of(several.get()) : Stream.of(each);
                    return Arguments.of(Stream.concat(Stream.of(kind), values).toArray());
                }));
    }

    static Stream<Arguments> kindsAndProtocols() {
        return withEachKind(Protocol.CLASSIC, Protocol.CONSUMER);
    }

    static Stream<Arguments> kindsExceptPollAndProtocols() {
        return withEachKindExceptPoll(Protocol.CLASSIC, Protocol.CONSUMER);
    }

    /** An application with default timeouts that stops at a record that it cannot process. */
    Setup withoutDeadLetters(ApplicationKind kind, Topics topics) {
        return new Setup(kind, target().clientConfig(), topics.group()).consumerProperty("fetch.max.wait.ms", 50);
    }

    /** An application with default timeouts and a dead-letter topic. */
    Setup withDefaults(ApplicationKind kind, Topics topics) {
        return withoutDeadLetters(kind, topics).deadLetterTopic(topics.deadLetters());
    }

    /** An application with short timeouts and a dead-letter topic. */
    Setup settings(ApplicationKind kind, Topics topics, Protocol protocol) {
        Setup setup = withDefaults(kind, topics)
                .producerProperty("max.block.ms", 1_500)
                .consumerProperty("metadata.max.age.ms", 1_000)
                .consumerProperty("max.poll.interval.ms", 20_000)
                .consumerProperty("group.protocol", groupProtocol(protocol.name()));
        return protocol == Protocol.CLASSIC
                ? setup.consumerProperty("session.timeout.ms", 10_000).consumerProperty("heartbeat.interval.ms", 300)
                : setup;
    }

    Setup settings(ApplicationKind kind, Topics topics, Protocol protocol, ProcessorEvents events) {
        return settings(kind, topics, protocol).listener(events);
    }

    /** No call times out on a slow machine. */
    static Setup withLongTimeouts(Setup setup) {
        return setup.shutdownTimeout(Duration.ofSeconds(60))
                .producerProperty("transaction.timeout.ms", 60_000)
                .producerProperty("max.block.ms", 30_000);
    }

    /** An application with long timeouts that copies the input to the output. */
    Setup copy(ApplicationKind kind, Topics topics) {
        return withLongTimeouts(withDefaults(kind, topics)).on(topics.input(), topics.copy());
    }

    Setup latest(ApplicationKind kind, Topics topics) {
        return withLongTimeouts(withDefaults(kind, topics)).consumerProperty("auto.offset.reset", "latest");
    }

    Application start(Setup setup) {
        Application application = setup.start();
        applications.add(application);
        return application;
    }

    /** Starts an application, and waits until it has committed five records of each partition. */
    Application startWorking(Topics topics, Setup setup) {
        feedAll(topics, 5);
        Application application = start(setup);
        whileRunning(application, () -> probe().lag(topics.group(), topics.in()) == 0);
        return application;
    }

    /** Checks that the application copies further records, and that each record has one output. */
    void assertContinues(Application application, Topics topics) {
        feedAll(topics, 5);
        whileRunning(application, () -> probe().lag(topics.group(), topics.in()) == 0);
        assertCopied(topics);
    }

    /** Waits for a condition. Fails at once if the application stops. */
    static void whileRunning(Application application, BooleanSupplier condition) {
        eventually("progress of the application")
                .until(() -> application.stopMessage().isPresent() || condition.getAsBoolean());
        assertThat(application.stopMessage()).isEmpty();
    }

    /** Waits for the stop, and returns its message. Only a processor also has a kind of reason. */
    static String awaitStop(Application application, StopReason.Kind ofProcessor) {
        String message = eventually("the stop")
                .until(application::stopMessage, Optional::isPresent)
                .orElseThrow();
        if (application instanceof ProcessorApplication running) {
            assertThat(awaitStop(running.processor()).kind()).as(message).isEqualTo(ofProcessor);
        }
        return message;
    }

    void awaitOwners(Topics topics, int count) {
        eventually(count + " members with partitions")
                .ignoreExceptions()
                .until(() -> probe().describe(topics.group()).members().stream()
                                .filter(member ->
                                        !member.assignment().topicPartitions().isEmpty())
                                .count()
                        == count);
    }

    /** {@return a producer whose transaction has a record, and a timeout that outlasts the test} */
    KafkaProducer<String, String> openTransaction(String id, String topic) {
        var producer = beginTransaction(id);
        assertThat(producer.send(new ProducerRecord<>(topic, "0:uncommitted"))).succeedsWithin(Duration.ofMinutes(1));
        return producer;
    }

    /** {@return the producer of a peer that has sent this offset for some partitions, and has not committed} */
    KafkaProducer<String, String> openOffsets(Topics topics, long offset, Integer... partitions) {
        Map<String, Object> config = helperConfig(target().adminConfig());
        config.put("group.id", topics.group());
        var producer = beginTransaction(unique("peer"));
        try (var outsider = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            producer.sendOffsetsToTransaction(
                    Stream.of(partitions)
                            .collect(Collectors.toMap(topics::partition, each -> new OffsetAndMetadata(offset))),
                    outsider.groupMetadata());
        }
        return producer;
    }

    private KafkaProducer<String, String> beginTransaction(String id) {
        Map<String, Object> config = helperConfig(target().adminConfig());
        config.put("transactional.id", id);
        config.put("transaction.timeout.ms", 900_000);
        var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        producer.initTransactions();
        producer.beginTransaction();
        return producer;
    }
}
