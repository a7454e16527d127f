package io.github.kafkatxn.contract.plugin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.contract.plugin.CopyJob.Api;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.TopicsFixture;
import io.github.kafkatxn.loop.RecordLoop;
import java.io.Serializable;
import java.sql.SQLException;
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

/** An API whose clients have only bytes warns of an interceptor that declares objects, and of no other one. */
@Tag("exhaustive")
class InterceptorWarningTest {
    @AutoClose
    private static final ReferenceCluster KAFKA = CopyJob.startCluster();

    private static final String PROPERTY = "interceptor.classes";

    private final CopyJob job = new CopyJob(KAFKA);

    @AutoClose
    private final CapturedLog log = new CapturedLog();

    @ParameterizedTest
    @EnumSource(names = {"PROCESSOR", "SHARE_PROCESSOR", "RECORD_LOOP", "POOL", "OUTBOX"})
    void oneWarningNamesAMaskThatReceivesBytes(Api api) throws SQLException {
        job.producer.put(PROPERTY, Tracing.class.getName() + " , " + Mask.class.getName());

        job.run(api);

        assertThat(warnings())
                .singleElement()
                .asString()
                .contains(job.name, "[" + Mask.class.getName() + "]", "into a serializer or a deserializer");
        assertThat(job.outputs()).map(TopicRecord::value).containsExactly(CopyJob.VALUE);
    }

    @ParameterizedTest
    @EnumSource(names = {"LIST_LOOP", "SHARE_LOOP", "PRODUCER"})
    void aMaskThatReceivesObjectsWorksWithoutAWarning(Api api) throws SQLException {
        job.producer.put(PROPERTY, Mask.class.getName());

        job.run(api);

        assertThat(warnings()).isEmpty();
        assertThat(job.outputs()).map(TopicRecord::value).containsExactly("card ****");
    }

    @ParameterizedTest
    @EnumSource(names = {"PROCESSOR", "RECORD_LOOP", "POOL", "OUTBOX"})
    void aServiceWithPlainSerdesATracingInterceptorAndAFixedPasswordLogsNoWarning(Api api) throws SQLException {
        job.producer.put(PROPERTY, Tracing.class.getName());
        job.consumer.put(PROPERTY, InputTracing.class.getName());

        job.run(api);

        assertThat(log.lines("WARN io.github.kafkatxn")).isEmpty();
        assertThat(job.outputs().get(0).headers()).containsKey("trace");
    }

    @ParameterizedTest
    @EnumSource(names = {"PROCESSOR", "RECORD_LOOP"})
    void interceptorsThatOnlyDeclareStringsWorkAndShareOneWarning(Api api) throws SQLException {
        job.producer.put(PROPERTY, List.of(Inherited.class));
        job.consumer.put(PROPERTY, List.of(InputStrings.class.getName()));

        job.run(api);

        assertThat(warnings())
                .singleElement()
                .asString()
                .contains(Inherited.class.getName(), InputStrings.class.getName());
        assertThat(job.outputs().get(0).headers()).containsKey("trace");
    }

    /** The starter builds such processors for a preflight check, and for dead letters. */
    @Test
    void aProcessorThatNeverStartsDoesNotWarn() throws SQLException {
        job.producer.put(PROPERTY, Mask.class.getName());

        job.processor().build().close();
        job.run(Api.TESTER);

        assertThat(warnings()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(classes = {Inherited.class, Lists.class, Bounded.class})
    void aTypeCountsWhereverItIsDeclared(Class<?> interceptor) {
        assertThat(warningsOfALoop("no.Such," + interceptor.getName())).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(classes = {Swapped.class, Supertypes.class, Bytes.class, Raw.class, OtherInterface.class})
    void aTypeThatAcceptsBytesCausesNoWarning(Class<?> interceptor) {
        assertThat(warningsOfALoop(interceptor.getName())).isEmpty();
    }

    /** Only the first use of such a class reports the cause, and the error of the client needs it. */
    @Test
    void theCheckDoesNotInitializeAClass() {
        assertThat(warningsOfALoop(Broken.class.getName())).hasSize(1);

        assertThatThrownBy(Broken::new).isInstanceOf(ExceptionInInitializerError.class);
    }

    private List<String> warningsOfALoop(String interceptors) {
        job.producer.put(PROPERTY, interceptors);
        RecordLoop.builder(job.settings())
                .on(TopicsFixture.strings(job.in), (record, outputs) -> {})
                .consume(job.name)
                .close();
        return warnings();
    }

    private List<String> warnings() {
        return log.lines("receive keys and values as byte[]");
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
