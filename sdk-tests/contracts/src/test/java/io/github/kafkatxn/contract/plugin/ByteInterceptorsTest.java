package io.github.kafkatxn.contract.plugin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchIllegalArgumentException;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.contract.plugin.CopyJob.Api;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.TopicsFixture;
import io.github.kafkatxn.loop.RecordLoop;
import io.github.kafkatxn.result.PreflightProblem;
import java.io.Serializable;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.ConsumerInterceptor;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An API whose clients have only bytes refuses each interceptor that may expect objects, until a property lists it. */
@Tag("exhaustive")
class ByteInterceptorsTest {
    @AutoClose
    private static final ReferenceCluster KAFKA = CopyJob.startCluster();

    private static final String PROPERTY = "interceptor.classes";
    private static final String FIT = "kafkatxn.byte.interceptors";

    private final CopyJob job = new CopyJob(KAFKA);

    @ParameterizedTest
    @EnumSource(names = {"PROCESSOR", "SHARE_PROCESSOR", "RECORD_LOOP", "POOL", "OUTBOX"})
    void aMaskThatWouldReceiveBytesIsRefused(Api api) {
        job.producer.put(PROPERTY, Tracing.class.getName() + " , " + Mask.class.getName());
        job.producer.put(FIT, List.of(Tracing.class));

        assertThatIllegalArgumentException()
                .isThrownBy(() -> job.run(api))
                .withMessageContainingAll(
                        "[" + Mask.class.getName() + "]",
                        "into a serializer or a deserializer",
                        FIT + "=" + Tracing.class.getName() + "," + Mask.class.getName());
        assertThat(job.outputs()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"LIST_LOOP", "SHARE_LOOP", "PRODUCER"})
    void aMaskThatReceivesObjectsWorks(Api api) throws SQLException {
        job.producer.put(PROPERTY, Mask.class.getName());

        job.run(api);

        assertThat(job.outputs()).map(TopicRecord::value).containsExactly("card ****");
    }

    @ParameterizedTest
    @EnumSource(names = {"PROCESSOR", "RECORD_LOOP", "POOL", "OUTBOX"})
    void tracingWorksWithoutAWarningAfterTheLineOfItsRefusal(Api api) throws SQLException {
        job.producer.put(PROPERTY, List.of(Inherited.class));
        job.consumer.put(PROPERTY, InputTracing.class.getName());
        String refusal =
                String.valueOf(catchIllegalArgumentException(() -> job.run(api)).getMessage());
        String[] line = refusal.split("`", -1)[1].split("=", 2);
        job.producer.put(line[0], line[1]);

        try (CapturedLog log = new CapturedLog()) {
            job.run(api);

            assertThat(log.lines("WARN io.github.kafkatxn")).isEmpty();
        }
        assertThat(job.outputs().get(0).headers()).containsKey("trace");
    }

    @Test
    void thePreflightCheckReportsAConsumerInterceptorAndTheTesterIgnoresIt() throws SQLException {
        job.consumer.put(PROPERTY, InputStrings.class.getName());

        try (var processor = job.processor().build()) {
            assertThat(processor.preflight(Duration.ofMinutes(1), List.of()))
                    .filteredOn(problem -> problem.severity() == PreflightProblem.Severity.ERROR)
                    .singleElement()
                    .asString()
                    .contains(FIT + "=" + InputStrings.class.getName());
        }
        job.run(Api.TESTER);
    }

    @ParameterizedTest
    @ValueSource(classes = {Inherited.class, Lists.class, Bounded.class, Swapped.class, Supertypes.class, Raw.class})
    void eachTypeButBytesIsRefused(Class<?> interceptor) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> buildALoop("no.Such," + interceptor.getName()))
                .withMessageContaining("[" + interceptor.getName() + "]");
    }

    @ParameterizedTest
    @ValueSource(classes = {Bytes.class, OtherInterface.class})
    void bytesCountWhereverTheyAreDeclared(Class<?> interceptor) {
        assertThatNoException().isThrownBy(() -> buildALoop(interceptor.getName()));
    }

    /** Only the first use of such a class reports the cause, and the error of the client needs it. */
    @Test
    void theCheckDoesNotInitializeAClass() {
        assertThatIllegalArgumentException().isThrownBy(() -> buildALoop(Broken.class.getName()));

        assertThatThrownBy(Broken::new).isInstanceOf(ExceptionInInitializerError.class);
    }

    private void buildALoop(String interceptors) {
        job.producer.put(PROPERTY, interceptors);
        RecordLoop.builder(job.settings())
                .on(TopicsFixture.strings(job.in), (record, outputs) -> {})
                .consume(job.name)
                .close();
    }

    public static class Tracing<K, V> implements ProducerInterceptor<K, V> {
        @Override
        public ProducerRecord<K, V> onSend(ProducerRecord<K, V> record) {
            record.headers().add("trace", new byte[] {1});
            return record;
        }

        @Override
        public void configure(Map<String, ?> properties) {}

        @Override
        public void close() {}
    }

    public static class InputTracing<K, V> implements ConsumerInterceptor<K, V> {
        @Override
        public ConsumerRecords<K, V> onConsume(ConsumerRecords<K, V> records) {
            return records;
        }

        @Override
        public void onCommit(Map<TopicPartition, OffsetAndMetadata> offsets) {}

        @Override
        public void configure(Map<String, ?> properties) {}

        @Override
        public void close() {}
    }

    public static class Mask extends Tracing<String, String> {
        @Override
        public ProducerRecord<String, String> onSend(ProducerRecord<String, String> record) {
            return new ProducerRecord<>(
                    record.topic(), record.key(), record.value().replaceAll("\\d", "*"));
        }
    }

    public static class InputStrings extends InputTracing<String, String> {}

    public static class Swapped<A, B> extends Tracing<B, A> {}

    public static class Inherited extends Swapped<Object, String> {}

    public static class Lists extends Tracing<byte[], List<String>> {}

    public static class Bounded<V extends CharSequence> extends Tracing<Object, V> {}

    public static class Supertypes extends Swapped<Object, Serializable> {}

    public static class Bytes extends Swapped<byte[], byte[]> {}

    @SuppressWarnings("rawtypes")
    public static class Raw extends Tracing {}

    public static class OtherInterface extends Bytes implements Predicate<String> {
        @Override
        public boolean test(String topic) {
            return true;
        }
    }

    public static class Broken extends Mask {
        static final int DIGITS = Integer.parseInt("not set");
    }
}
