package io.github.kafkatxn.contract.failure;

import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.Calls.retry;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.OWN;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.producer.internal.core.BareProducer;
import io.github.kafkatxn.producer.internal.core.BareTransaction;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** With one replica, a producer waits longer than usual for its records. Here the usual time is a millisecond. */
@OnCluster(OWN)
class LongDeliveryTest extends LoginFixture {
    private String out;
    private BareProducer<byte[], byte[]> producer;

    private BareTransaction<byte[], byte[]> transaction;

    @AfterEach
    void closeProducer() {
        cluster.faults().clear();
        producer.close();
    }

    private void deliverARecord(Duration callTimeout) {
        out = unique("out");
        cluster.createTopics(out + ":1");
        producer = BareProducer.create(producerSettings().toBuilder()
                .callTimeout(callTimeout)
                .closeTimeout(Duration.ofSeconds(1))
                .property("max.block.ms", 1_000)
                .build());
        retry(producer::init).orElseThrow();
        retry(() -> producer.partitionsFor(out)).orElseThrow();
        transaction = producer.beginTransaction().orElseThrow();
        assertThat(transaction.send(new ProducerRecord<>(out, new byte[1]))).succeedsWithin(TIMEOUT);
        transaction.delivery().endFutileWaitsAfter(Duration.ofMillis(1));
    }

    @Test
    void anOutageMayLastForTheWholeCall() {
        deliverARecord(Duration.ofSeconds(1));
        FaultRule outage = cluster.faults().on(ApiKey.PRODUCE).everyTime().hold();
        send();
        outage.awaitHit();

        assertThat(error(transaction.flush()).message()).contains("not delivered within 1000 ms");
    }

    /** KafkaProducer holds the abort back until the long delivery timeout, so a repetition would wait in vain too. */
    @Test
    void aRefusedLoginEndsTheWaitAndTheAbortIsNotRepeated() {
        deliverARecord(TIMEOUT);
        FaultRule refusal = refuseOldLogin();
        cluster.faults().on(ApiKey.PRODUCE).closeBeforeHandling();
        send();
        refusal.awaitHits(2);

        assertThat(error(transaction.flush()).message()).contains("not delivered within 1 ms");
        TxnError abort = error(transaction.abort());
        assertThat(abort.action()).isEqualTo(Action.RECREATE);
        assertThat(abort.message()).contains("not answered within 3000 ms");
    }

    private void send() {
        var _ = transaction.send(new ProducerRecord<>(out, new byte[1]));
    }
}
