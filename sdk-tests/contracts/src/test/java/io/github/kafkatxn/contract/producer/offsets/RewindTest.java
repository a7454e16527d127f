package io.github.kafkatxn.contract.producer.offsets;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.producer.Consumers;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A program with its own consumer, of the protocol {@code consumer}, has committed two records, and then fails. */
@Timeout(180)
@WithKafka
class RewindTest {
    private static final TopicPartition INPUT = OffsetsFixture.OTHER;

    private ReferenceCluster kafka;
    private OffsetsFixture fixture;
    private TransactionalProducer<String, String> producer;
    private KafkaConsumer<String, String> consumer;

    @BeforeEach
    void commitTwoRecords(ReferenceCluster cluster) {
        kafka = cluster;
        fixture = new OffsetsFixture(cluster);
        producer = fixture.producer;
        Map<String, Object> properties = Map.of(
                "bootstrap.servers",
                cluster.bootstrapServers(),
                "group.id",
                OffsetsFixture.GROUP,
                "group.protocol",
                "consumer",
                "enable.auto.commit",
                false,
                "auto.offset.reset",
                "earliest",
                "fetch.max.wait.ms",
                50);
        consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer());
        consumer.assign(List.of(INPUT));
        for (String value : List.of("a", "b")) {
            write(value);
            assertThat(copy(poll())).isEmpty();
        }
    }

    @AfterEach
    void close() {
        kafka.faults().clear();
        consumer.close();
        producer.close();
        fixture.close();
    }

    /**
     * The seek of {@code Action} goes to an offset of the old topic, so it needs the error of the next transaction. A
     * seek to the beginning is right at once, and that error only costs it an abort.
     */
    @ParameterizedTest
    @Tag("exhaustive")
    @ValueSource(booleans = {true, false})
    void anInputThatIsRecreatedWhileTheProducerIsFencedLosesNoRecord(boolean rewinds) {
        write("deleted");
        var records = poll();
        fixture.deleteTopic(INPUT.topic());
        fixture.createTopic(INPUT.topic(), 1);
        List.of("c", "d", "e", "f").forEach(this::write);
        kafka.faults().on(ApiKey.PRODUCE).clientId("producer-id").answerWith(Errors.PRODUCER_FENCED);

        List<Action> actions = new ArrayList<>();
        for (var error = copy(records); error.isPresent(); error = copy(records)) {
            actions.add(error.get().action());
            producer = producer.recreate().orElseThrow();
            if (rewinds) {
                Consumers.rewind(consumer, records, error.get(), () -> true);
            } else {
                consumer.seekToBeginning(Set.of(INPUT));
            }
            records = poll();
        }

        assertThat(kafka.records("out")).extracting(TopicRecord::value).containsExactly("a", "b", "c", "d", "e", "f");
        assertThat(actions).hasSize(2).endsWith(Action.ABORT_AND_RESET_POSITIONS);
    }

    /** With a seek to the first record, the program would write the committed output again. */
    @Test
    @Tag("exhaustive")
    void afterADoubtALateAnswerWithoutAnOffsetDoesNotCount() {
        write("c");
        var records = poll();
        kafka.faults()
                .on(ApiKey.END_TXN)
                .changeAnswer(EndTxnResponseData.class, answer -> answer.setErrorCode(Errors.PRODUCER_FENCED.code()));
        TxnError doubt = copy(records).orElseThrow();
        FaultRule unknown = coordinatorDoesNotKnowTheTopic();

        Consumers.rewind(consumer, records, doubt, () -> {
            unknown.remove();
            return true;
        });

        assertThat(consumer.position(INPUT)).isEqualTo(3);
    }

    /**
     * For a deleted topic, the consumer gets that answer until it polls again. It returns the answer just before its
     * timeout, and on a busy machine it sometimes throws instead. So the rewind can need a further attempt.
     */
    @Test
    @Tag("exhaustive")
    void withoutADoubtALateAnswerWithoutAnOffsetEndsTheWait() {
        write("c");
        var records = poll();
        TxnError abort = failToCopy(records);
        coordinatorDoesNotKnowTheTopic();
        AtomicInteger attempts = new AtomicInteger();

        Consumers.rewind(consumer, records, abort, () -> attempts.incrementAndGet() < 4);

        assertThat(consumer.position(INPUT)).isEqualTo(2);
    }

    @Test
    @Tag("exhaustive")
    void afterARewindThatHasGivenUpNoPollSkipsRecords() {
        write("c");
        var records = poll();
        TxnError abort = failToCopy(records);
        kafka.faults().on(ApiKey.OFFSET_FETCH).everyTime().answerWith(Errors.COORDINATOR_LOAD_IN_PROGRESS);

        assertThatThrownBy(() -> Consumers.rewind(consumer, records, abort, () -> false))
                .isInstanceOf(TimeoutException.class);

        assertThatThrownBy(this::poll).isInstanceOf(IllegalStateException.class).hasMessageContaining("closed");
    }

    private FaultRule coordinatorDoesNotKnowTheTopic() {
        return kafka.faults()
                .on(ApiKey.OFFSET_FETCH)
                .everyTime()
                .changeAnswer(
                        OffsetFetchResponseData.class,
                        answer -> answer.groups().stream()
                                .flatMap(group -> group.topics().stream())
                                .flatMap(topic -> topic.partitions().stream())
                                .forEach(each ->
                                        each.setCommittedOffset(-1).setErrorCode(Errors.UNKNOWN_TOPIC_ID.code())));
    }

    private TxnError failToCopy(ConsumerRecords<String, String> records) {
        kafka.faults().on(ApiKey.PRODUCE).clientId("producer-id").answerWith(Errors.TRANSACTION_ABORTABLE);
        return copy(records).orElseThrow();
    }

    private void write(String value) {
        kafka.produce(INPUT.topic(), null, value);
    }

    private ConsumerRecords<String, String> poll() {
        var records = consumer.poll(Duration.ofMinutes(1));
        assertThat(records).isNotEmpty();
        return records;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The commit returns the failure.
    private Optional<TxnError> copy(ConsumerRecords<String, String> records) {
        try (var transaction = producer.beginTransaction().orElseThrow()) {
            records.forEach(record -> transaction.send(new ProducerRecord<>("out", record.value())));
            transaction.sendOffsetsToTransaction(records.nextOffsets(), OffsetsFixture.group());
            return transaction.commit().error();
        }
    }
}
