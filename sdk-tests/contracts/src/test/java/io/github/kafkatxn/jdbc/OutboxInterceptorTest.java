package io.github.kafkatxn.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import java.sql.SQLException;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** An interceptor of the application also receives the records in which the relay stores its position. */
@WithKafka
class OutboxInterceptorTest {
    @AutoClose
    private Shop shop;

    @BeforeEach
    void openShop(ReferenceCluster kafka) throws Exception {
        shop = new Shop(kafka.bootstrapServers(), "jdbc:h2:mem:shop;DB_CLOSE_DELAY=-1");
    }

    @Test
    void anInterceptorThatChangesValuesCausesNoDuplicateInTheOutbox(ReferenceCluster kafka) throws Exception {
        AtomicBoolean sent = new AtomicBoolean();
        AtomicBoolean failed = new AtomicBoolean();
        Database failing = shop.database(ObservedDataSource.of(shop.pool, step -> {
            if (sent.get() && !failed.getAndSet(true)) {
                throw new SQLException("The connection is lost before the row is deleted", "08006");
            }
        }));
        try (Outbox outbox = Outbox.builder(failing, kafka.bootstrapServers(), shop.name)
                .property("interceptor.classes", Encoder.class.getName())
                .property("sent", sent)
                .start()) {
            shop.send(outbox, List.of("one", "two"));
            shop.awaitEmpty("outbox");
        }

        assertThat(failed).isTrue();
        assertThat(shop.valuesUntil(shop.payments, "dHdv")).containsExactly("b25l", "dHdv");
    }

    /** Encodes each value, and sets the flag in the property {@code sent}. */
    public static final class Encoder implements ProducerInterceptor<byte[], byte[]> {
        private AtomicBoolean sent = new AtomicBoolean();

        @Override
        public void configure(Map<String, ?> properties) {
            sent = (AtomicBoolean) Objects.requireNonNull(properties.get("sent"));
        }

        @Override
        public ProducerRecord<byte[], byte[]> onSend(ProducerRecord<byte[], byte[]> record) {
            sent.set(true);
            return new ProducerRecord<>(
                    record.topic(), record.key(), Base64.getEncoder().encode(record.value()));
        }

        @Override
        public void close() {}
    }
}
