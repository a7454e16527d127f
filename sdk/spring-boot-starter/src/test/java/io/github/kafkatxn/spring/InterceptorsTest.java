package io.github.kafkatxn.spring;

import static io.github.kafkatxn.spring.TestApplications.PAY;
import static io.github.kafkatxn.spring.TestApplications.application;
import static io.github.kafkatxn.spring.TestApplications.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.producer.TransactionPool;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;

/** The interceptors of a {@code KafkaTemplate} also reach the starter's producers, which have only bytes. */
@WithKafka
class InterceptorsTest {
    @Test
    void anInterceptorForObjectsFailsTheStartUntilOnePropertyListsIt(ReferenceCluster kafka) {
        String line = "kafkatxn.byte.interceptors=" + Tracing.class.getName();
        var application = application(kafka, PAY)
                .withPropertyValues("spring.kafka.producer.properties.interceptor.classes=" + Tracing.class.getName());
        kafka.produce("orders", "a", "1");

        application.run(context ->
                assertThat(context).getFailure().rootCause().hasMessageContainingAll("processors.payments", line));

        application.withPropertyValues("spring.kafka.properties." + line).run(context -> {
            assertThat(context.getBean(TransactionPool.class)).isNotNull();
            eventually().until(() -> !kafka.records("payments").isEmpty());
            assertThat(kafka.records("payments").get(0).headers()).containsKey("trace");
        });
    }

    public static class Tracing implements ProducerInterceptor<Object, Object> {
        @Override
        public ProducerRecord<Object, Object> onSend(ProducerRecord<Object, Object> record) {
            record.headers().add("trace", new byte[] {1});
            return record;
        }

        @Override
        public void configure(Map<String, ?> properties) {}

        @Override
        public void close() {}
    }
}
