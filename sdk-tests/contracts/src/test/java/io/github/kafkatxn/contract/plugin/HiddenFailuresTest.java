package io.github.kafkatxn.contract.plugin;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.contract.plugin.CopyJob.Api;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.TopicsFixture;
import io.github.kafkatxn.loop.RecordLoop;
import io.github.kafkatxn.loop.TransactionalLoop;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.RecordTransform;
import io.github.kafkatxn.processor.ShareProcessor;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnResult;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Spring's ErrorHandlingDeserializer hides a failure. No API commits the record unless the code has asked for it. */
@Tag("exhaustive")
class HiddenFailuresTest {
    @AutoClose
    private static final ReferenceCluster KAFKA = CopyJob.startCluster();

    private static final String HEADER = "springDeserializerExceptionValue";
    private static final Duration POLL = Duration.ofMillis(100);

    enum Form {
        PROCESSOR,
        BATCHES,
        SHARE_PROCESSOR,
        RECORD_LOOP,
        LIST_LOOP,
        SHARE_LOOP
    }

    /** A transform that forwards headers has given Spring's header to the real tombstone. */
    private final CopyJob job = new CopyJob(KAFKA, in -> {
        KAFKA.produce(in, "key", "a");
        KAFKA.produce(in, "key".getBytes(UTF_8), null, Map.of(HEADER, new byte[1]));
        List.of("b", "junk", "c").forEach(value -> KAFKA.produce(in, "key", value));
    });

    private final String letters = job.name + "-dead";
    private boolean asks;

    @ParameterizedTest
    @EnumSource(names = {"PROCESSOR", "BATCHES", "SHARE_PROCESSOR"})
    void anUnreadableRecordBecomesADeadLetterAndNoTombstone(Form form) {
        run(form, () -> job.outputs().size() + KAFKA.records(letters).size() == 5);

        assertThat(job.outputs()).map(TopicRecord::value).containsExactlyInAnyOrder("a", null, "b", "c");
        assertThat(KAFKA.records(letters)).map(TopicRecord::value).containsExactly("junk");
    }

    /** The wrapper may have hidden an outage, and a loop blames no record for an unknown cause. */
    @Test
    void aRecordLoopThrowsAsForAnExceptionOfItsTransform() {
        assertThatThrownBy(() -> run(Form.RECORD_LOOP, () -> job.outputs().size() == 5))
                .isInstanceOf(SerializationException.class)
                .hasMessageContaining(job.in + "-0 offset 3");

        assertThat(job.outputs()).hasSizeLessThan(4);
    }

    @ParameterizedTest
    @EnumSource(names = {"LIST_LOOP", "SHARE_LOOP"})
    void aLoopForListsCommitsTheRecordsBeforeItAndStops(Form form) {
        TxnError stop = run(form, () -> job.outputs().size() == 5).orElseThrow();

        assertThat(stop.message()).contains("the value of " + job.in, "offset 3", "lastHeader(\"" + HEADER + "\")");
        assertThat(job.outputs()).map(TopicRecord::value).contains("a", "b").containsOnlyOnce((String) null);
    }

    @ParameterizedTest
    @EnumSource
    void codeThatAsksForTheHeaderDecidesItself(Form form) {
        asks = true;

        run(form, () -> job.outputs().size() == 5);

        assertThat(job.outputs())
                .map(TopicRecord::value)
                .containsExactlyInAnyOrder("a", "invalid", "b", "invalid", "c");
        assertThat(KAFKA.records(letters)).isEmpty();
    }

    @Test
    void aShareConsumerHasNoAttemptsAndWarns() throws SQLException {
        CopyJob plain = new CopyJob(KAFKA, in -> KAFKA.produce(in, "key", "junk"));
        plain.valueDeserializer = Wrapper::new;

        try (CapturedLog log = new CapturedLog()) {
            plain.run(Api.SHARE_CONSUMER);

            assertThat(log.lines("ErrorHandlingDeserializer"))
                    .singleElement()
                    .asString()
                    .contains("WARN", "the value of " + plain.in + "-0 offset 0");
        }
    }

    private ProducerRecord<String, String> output(ConsumerRecord<String, String> input) {
        boolean invalid = asks && input.headers().lastHeader(HEADER) != null;
        return new ProducerRecord<>(job.out, null, input.key(), invalid ? "invalid" : input.value(), input.headers());
    }

    /** {@return the error with which a loop has stopped} */
    private Optional<TxnError> run(Form form, BooleanSupplier done) {
        Topic<String, String> in =
                Topic.of(job.in, Serdes::String, () -> Serdes.serdeFrom(new StringSerializer(), new Wrapper()));
        Topic<String, String> out = TopicsFixture.strings(job.out);
        RecordTransform<String, String> copy = (record, outputs) -> outputs.send(out, output(record));
        var lists = TransactionalLoop.builder(job.settings(), StringSerializer::new, StringSerializer::new);
        if (form == Form.SHARE_PROCESSOR || form == Form.SHARE_LOOP) {
            KAFKA.configureShareGroup(job.name);
        }
        switch (form) {
            case PROCESSOR ->
                process(
                        ExactlyOnceProcessor.builder(KAFKA.bootstrapServers(), job.name)
                                .on(in, copy),
                        done);
            case BATCHES ->
                process(
                        ExactlyOnceProcessor.builder(KAFKA.bootstrapServers(), job.name)
                                .onBatch(in, (records, outputs) -> {
                                    records.forEach(record -> outputs.send(out, output(record)));
                                    records.clear();
                                }),
                        done);
            case SHARE_PROCESSOR ->
                process(
                        ShareProcessor.builder(KAFKA.bootstrapServers(), job.name)
                                .on(in, copy),
                        done);
            case RECORD_LOOP -> {
                try (var loop = RecordLoop.builder(job.settings())
                        .deadLetterTopic(letters)
                        .on(in, copy)
                        .consume(job.name)) {
                    return loop(() -> loop.transact(POLL), done);
                }
            }
            case LIST_LOOP -> {
                try (var loop = lists.consume(job.name, List.of(job.in), StringDeserializer::new, Wrapper::new)) {
                    return loop(
                            () -> loop.transact(
                                    POLL, (records, outputs) -> records.forEach(each -> outputs.send(output(each)))),
                            done);
                }
            }
            case SHARE_LOOP -> {
                try (var loop =
                        lists.consumeShareGroup(job.name, List.of(job.in), StringDeserializer::new, Wrapper::new)) {
                    return loop(
                            () -> loop.transact(
                                    POLL,
                                    (records, outputs) -> records.forEach(each -> outputs.send(each, output(each)))),
                            done);
                }
            }
        }
        return Optional.empty();
    }

    private void process(ProcessorBuilder<?> builder, BooleanSupplier done) {
        job.consumer.forEach(builder::clientProperty);
        try (Processor processor = builder.deadLetterTopic(letters).build()) {
            processor.start();
            eventually("all records").until(done::getAsBoolean);
        }
    }

    private static Optional<TxnError> loop(Supplier<TxnResult<?>> transact, BooleanSupplier done) {
        return eventually("all records or a stop")
                .pollInSameThread()
                .until(
                        () -> transact.get().error().filter(error -> error.action() == Action.STOP),
                        stop -> stop.isPresent() || done.getAsBoolean());
    }

    /** Behaves as an ErrorHandlingDeserializer whose delegate throws for the value {@code junk}. */
    private static final class Wrapper implements Deserializer<String> {
        @Override
        public String deserialize(String topic, byte[] data) {
            return new String(data, UTF_8);
        }

        @Override
        public String deserialize(String topic, Headers headers, byte[] data) {
            String value = deserialize(topic, data);
            if (!value.equals("junk")) {
                return value;
            }
            headers.add(HEADER, new byte[1]);
            return null;
        }
    }
}
