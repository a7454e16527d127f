package io.github.kafkatxn.contract.commit;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.apache.kafka.clients.producer.ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.processor.ProcessorBuilder;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** After a timeout of a small transaction, a lane sends one request at a time, unless the application has chosen. */
@OnCluster(REFERENCE)
@Tag("exhaustive")
class OpenRequestsTest extends ProcessorFixture {
    private static final String OBSERVER = "test.observer";

    @ParameterizedTest
    @CsvSource({", 1", "3, 3"})
    void theOutputsAreSentAgainWithThisLimit(Integer given, int expected) {
        Topics topics = topics(1);
        List<Object> limits = new CopyOnWriteArrayList<>();
        ProcessorBuilder<?> builder = withDefaults(topics)
                .producerProperty("interceptor.classes", LimitOfEachSend.class.getName())
                .producerProperty(OBSERVER, (Consumer<Object>) limits::add);
        if (given != null) {
            builder.producerProperty(MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION, given);
        }
        feed(topics, 0, 1);
        cluster().faults().on(ApiKey.PRODUCE).topic(topics.out()).everyTime().holdAnswer();
        start(builder.on(topics.input(), topics.copy()));
        eventually("a second attempt").until(() -> limits.size() > 1);
        cluster().faults().clear();

        assertCopied(topics);
        assertThat(limits.get(1)).isEqualTo(expected);
    }

    public static final class LimitOfEachSend implements ProducerInterceptor<byte[], byte[]> {
        private Map<String, ?> properties = Map.of();

        @Override
        public void configure(Map<String, ?> properties) {
            this.properties = properties;
        }

        @Override
        @SuppressWarnings("unchecked") // The test sets this property.
        public ProducerRecord<byte[], byte[]> onSend(ProducerRecord<byte[], byte[]> record) {
            ((Consumer<Object>) properties.get(OBSERVER)).accept(properties.get(MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION));
            return record;
        }

        @Override
        public void close() {}
    }
}
