package quickstart;

import io.github.kafkatxn.loop.Committed;
import io.github.kafkatxn.loop.TransactionalLoop;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.result.TxnResult;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Pays each order in a share group. Each transaction contains the payments and the acknowledgements of their orders.
 *
 * <p>That needs KIP-1289, a draft that only the reference cluster has. On Apache Kafka the loop stops before it reads a
 * record; use a {@code ShareProcessor} with a ledger there.
 */
public final class ShareApp {
    public static void main(String[] args) throws InterruptedException {
        Launcher.run(args, ShareApp::run);
    }

    static void run(String servers, String instance, BooleanSupplier running) {
        var settings = ProducerSettings.builder()
                .bootstrapServers(servers)
                .transactionalId("workers-" + instance)
                .build();
        try (var loop = TransactionalLoop.builder(settings, StringSerializer::new, StringSerializer::new)
                .configureGroup() // By default, a share group skips old records and reads aborted ones.
                .consumeShareGroup("workers", List.of("orders"), StringDeserializer::new, StringDeserializer::new)) {
            while (running.getAsBoolean()) {
                TxnResult<Committed> result = loop.transact(Duration.ofSeconds(1), (orders, outputs) -> {
                    for (var order : orders) {
                        // The transaction accepts each order, unless you call outputs.release or outputs.reject.
                        outputs.send(order, new ProducerRecord<>("payments", order.key(), "paid " + order.value()));
                    }
                });
                if (!result.isSuccess() || result.orElseThrow().inputs() > 0) {
                    System.out.println(result);
                }
            }
        }
    }
}
