package io.github.kafkatxn.examples.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ClusterState;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.Fault;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * {@link ActionFollower} copies the records of one partition to two others in turn, while one request of its producer
 * fails.
 */
final class FaultRun implements Runnable {

    /**
     * A way in which a request fails.
     *
     * @param name the error, or what happens to the connection
     * @param callTimeout how long a call of the producer may take, in milliseconds
     * @param plan makes it happen
     */
    record Failure(String name, int callTimeout, Function<Fault, FaultRule> plan) {
        private static final int NORMAL_TIMEOUT = 25_000;

        static final List<Failure> WITHOUT_RESPONSE = List.of(
                new Failure(
                        "connection lost before the request is handled", NORMAL_TIMEOUT, Fault::closeBeforeHandling),
                new Failure("connection lost after the request is handled", NORMAL_TIMEOUT, Fault::closeAfterHandling),
                new Failure("response too late", 500, Fault::holdAnswer));

        static Failure of(Errors error) {
            return new Failure(error.name(), NORMAL_TIMEOUT, fault -> fault.answerWith(error));
        }
    }

    private static final Duration LIMIT = Duration.ofSeconds(60);

    private final ReferenceCluster cluster;
    private final TopicPartition input;
    private final ProducerRequest request;
    private final Failure failure;
    private final List<TxnError> errors = new ArrayList<>();
    private final List<String> written = new ArrayList<>();

    FaultRun(ReferenceCluster cluster, TopicPartition input, ProducerRequest request, Failure failure) {
        this.cluster = cluster;
        this.input = input;
        this.request = request;
        this.failure = failure;
    }

    /** {@return the output topic, the group, the transactional id and the client id} */
    String id() {
        return (request.name() + "-" + failure.name()).replace(' ', '-');
    }

    ProducerRequest request() {
        return request;
    }

    Failure failure() {
        return failure;
    }

    /** {@return the failures that the loop has reported} */
    List<TxnError> errors() {
        return errors;
    }

    /** {@return the values of the committed outputs, first those of partition 0} */
    List<String> written() {
        return written;
    }

    /** If the loop stops, starts it again, as after a person has changed what the message names. */
    @Override
    public void run() {
        long end = cluster.state().endOffset(input);
        long start = System.nanoTime();
        BooleanSupplier running = () -> !isCommitted(end) && System.nanoTime() - start < LIMIT.toNanos();
        FaultRule rule = failure.plan().apply(request.select(cluster.faults(), id()));
        while (running.getAsBoolean()) {
            try {
                new ActionFollower(
                                consumerProperties(id()),
                                input.topic(),
                                order -> new ProducerRecord<>(
                                        id(), (int) order.offset() % 2, order.key(), order.value()),
                                settings(),
                                errors::add,
                                running)
                        .run();
            } catch (IllegalStateException e) {
                assertThat(e).hasMessage(errors.getLast().message());
            }
        }
        rule.awaitHit();
        rule.remove();
        read(new TopicPartition(id(), 0));
        read(new TopicPartition(id(), 1));
    }

    private boolean isCommitted(long end) {
        ClusterState.Offset committed = cluster.state().offsets(id()).get(input);
        return committed != null && committed.offset() == end;
    }

    private void read(TopicPartition output) {
        try (var consumer = new KafkaConsumer<>(
                consumerProperties("reader of " + id()), new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(output));
            // The last stable offset can be too low, because the coordinator may not have written the last marker yet.
            long end = cluster.state().endOffset(output);
            while (consumer.position(output) < end) {
                consumer.poll(Duration.ofMillis(100)).forEach(order -> written.add(order.value()));
            }
        }
    }

    private Map<String, Object> consumerProperties(String group) {
        return Map.of(
                "bootstrap.servers", cluster.bootstrapServers(),
                "group.id", group,
                "auto.offset.reset", "earliest",
                "isolation.level", "read_committed",
                "max.poll.records", "2",
                "fetch.max.wait.ms", "50");
    }

    private ProducerSettings settings() {
        return ProducerSettings.builder()
                .bootstrapServers(cluster.bootstrapServers())
                .transactionalId(id())
                .property("client.id", id())
                .callTimeout(Duration.ofMillis(failure.callTimeout()))
                // Longer than callTimeout, so that the call fails before KafkaProducer repeats the request.
                .property("request.timeout.ms", failure.callTimeout() + 300)
                .build();
    }

    @Override
    public String toString() {
        return request + ", " + failure.name() + ": " + errors;
    }
}
