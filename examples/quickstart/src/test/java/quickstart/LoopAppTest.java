package quickstart;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.junit.WithKafka;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

@WithKafka
class LoopAppTest {

    @Test
    void eachOrderIsPaidOnceAfterAnAbortAndALostResponse(ReferenceCluster kafka) {
        kafka.createTopics("orders", "payments");
        kafka.produce("orders", "order-1", "10 EUR");
        kafka.produce("orders", "order-2", "20 EUR");
        kafka.faults().on(ApiKey.TXN_OFFSET_COMMIT).once().answerWith(Errors.TRANSACTION_ABORTABLE);
        kafka.faults().on(ApiKey.END_TXN).onCall(2).closeAfterHandling(); // the commit after the abort

        var running = new AtomicBoolean(true);
        var app = CompletableFuture.runAsync(
                () -> LoopApp.run(kafka.bootstrapServers(), "0", running::get),
                Thread.ofPlatform().daemon()::start);
        try {
            kafka.awaitLagZero("payment-service", "orders");
        } finally {
            running.set(false);
            app.join();
        }

        var payments = kafka.records("payments").stream().map(TopicRecord::value);
        assertEquals(List.of("paid 10 EUR", "paid 20 EUR"), payments.toList());
    }
}
