package io.github.kafkatxn.contract.producer;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProducerFixture;
import io.github.kafkatxn.internal.client.Linger;
import io.github.kafkatxn.internal.client.ProducerClientListener;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionListener;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.function.IntConsumer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;

/** Fails if kafka-clients has changed the fields that {@link Linger} uses. A processor would only be slower. */
@OnCluster(REFERENCE)
class LingerTest extends ProducerFixture {
    private static final class Setter implements TransactionListener, ProducerClientListener {
        IntConsumer lingerMillis = millis -> {};

        @Override
        public void onClientCreated(Producer<?, ?> client) {
            lingerMillis = Linger.of(client);
        }
    }

    @Test
    void aShorterLingerSendsAWaitingRecord() {
        Setter setter = new Setter();
        Transaction<String, String> transaction = ready(settings()
                        .property("linger.ms", 60_000)
                        .property("delivery.timeout.ms", 120_000)
                        .transactionTimeout(Duration.ofMinutes(3))
                        .listener(setter))
                .beginTransaction()
                .orElseThrow();
        Future<?> sent = transaction.send(new ProducerRecord<>(topic("out"), "waits"));

        setter.lingerMillis.accept(0);

        assertThat(sent).succeedsWithin(Duration.ofSeconds(20));
    }
}
