package io.github.kafkatxn.contract.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.LoggedRequest;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.contract.support.TopicsFixture;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.ProcessorListener;
import io.github.kafkatxn.processor.Topic;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The admin requests of a processor share one connection for each broker. With transaction version 1, each commit needs
 * one of them, and so would wait behind a request for each topic.
 */
@Tag("exhaustive")
@Timeout(300)
class ManyTopicsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Topic<String, String> OUT = TopicsFixture.strings("out");

    /** The ends of the client ids of a processor's admin clients. */
    private static final String ADMIN_CLIENT = ".*/(admin|preflight|pattern-check|create-topics|topic-check)";

    /** Each way asks its own questions for the start offsets. */
    enum Inputs {
        PATTERN_BY_DURATION,
        NAMED_FROM_LATEST
    }

    /**
     * The number of equal requests depends on the time. The processor has periodic questions, and an admin client
     * repeats FindCoordinator without a pause until the cluster has created the coordinator's topic.
     *
     * @param different counts equal requests of a client once
     * @param withRepeats counts each request except FindCoordinator
     */
    private record Count(long different, long withRepeats) {}

    private record Requests(Count beforeStart, Count start, Count running) {}

    @ParameterizedTest
    @EnumSource
    void aThousandTopicsNeedAboutAsManyAdminRequestsAsTen(Inputs inputs) {
        Requests few = count(inputs, 10);
        Requests many = count(inputs, 1_000);

        String both = few + " with 10 topics, " + many + " with 1,000";
        System.out.println(inputs + ": " + both);
        assertAboutEqual(few.beforeStart, many.beforeStart, both);
        assertAboutEqual(few.start, many.start, both);
        assertAboutEqual(few.running, many.running, both);
    }

    private static void assertAboutEqual(Count few, Count many, String description) {
        // The questions of background threads can fall into another phase.
        assertThat(many.different).as(description).isLessThan(few.different + 40);
        // The same request for each topic would exceed this.
        assertThat(many.withRepeats).as(description).isLessThan(1_000);
    }

    private static Requests count(Inputs inputs, int topics) {
        try (var kafka = ReferenceCluster.start(
                ClusterSettings.builder().transactionVersion(1).build())) {
            List<String> names = IntStream.range(0, topics)
                    .mapToObj(number -> "orders-" + number)
                    .toList();
            // One call for all topics can exceed the cluster's time limit on a busy machine.
            Stream.concat(names.stream(), Stream.of("out")).forEach(name -> kafka.createTopics(name + ":1"));
            AtomicInteger lagRounds = new AtomicInteger();
            var builder = builder(kafka, inputs, names).listener(new ProcessorListener() {
                @Override
                public void onLag(int lane, long offsets) {
                    lagRounds.incrementAndGet();
                }
            });
            try (Processor processor = builder.build()) {
                processor.createTopics(TIMEOUT);
                assertThat(processor.preflight(TIMEOUT, List.of("out")))
                        .allMatch(problem -> problem.message().matches(".*(transaction.version=1|only one replica).*"));
                Count beforeStart = takeAdminRequests(kafka);

                processor.start();
                ProcessorFixture.whileRunning(
                        processor, () -> kafka.state().offsets("g").size() >= topics);
                Count start = takeAdminRequests(kafka);

                kafka.produce("orders-0", "key", "value");
                int before = lagRounds.get();
                ProcessorFixture.whileRunning(
                        processor, () -> !kafka.records("out").isEmpty() && lagRounds.get() >= before + 2);
                return new Requests(beforeStart, start, takeAdminRequests(kafka));
            }
        }
    }

    private static ProcessorBuilder<ExactlyOnceProcessor> builder(
            ReferenceCluster kafka, Inputs inputs, List<String> names) {
        var builder = ProcessorFixture.withLongTimeouts(ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "g"))
                .deadLetterTopic("dead")
                .retryTopic("retry", Duration.ofMinutes(1))
                .consumerProperty(
                        "auto.offset.reset", inputs == Inputs.NAMED_FROM_LATEST ? "latest" : "by_duration:PT1H");
        List<Topic<String, String>> topics = inputs == Inputs.NAMED_FROM_LATEST
                ? names.stream().map(TopicsFixture::strings).toList()
                : List.of(Topic.matching("orders-.+", Serdes::String, Serdes::String));
        topics.forEach(
                topic -> builder.on(topic, (record, outputs) -> outputs.send(OUT, record.key(), record.value())));
        return builder;
    }

    private static Count takeAdminRequests(ReferenceCluster kafka) {
        List<LoggedRequest> requests = kafka.requests().list().stream()
                .filter(request -> request.clientId().matches(ADMIN_CLIENT))
                .toList();
        kafka.requests().clear();
        return new Count(
                requests.stream()
                        .map(request -> request.clientId()
                                + request.request().toString().replaceAll("(timeoutMs|timestamp)=\\d+", ""))
                        .distinct()
                        .count(),
                requests.stream()
                        .filter(request -> !request.is(ApiKey.FIND_COORDINATOR))
                        .count());
    }
}
