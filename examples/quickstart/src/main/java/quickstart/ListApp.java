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

/** Pays each order exactly once, with code that receives lists of orders. This form has no dead letters. */
public final class ListApp {
    public static void main(String[] args) throws InterruptedException {
        Launcher.run(args, ListApp::run);
    }

    static void run(String servers, String instance, BooleanSupplier running) {
        var settings = ProducerSettings.builder()
                .bootstrapServers(servers)
                .transactionalId("payment-service-" + instance)
                .build();
        try (var loop = TransactionalLoop.builder(settings, StringSerializer::new, StringSerializer::new)
                .consume("payment-service", List.of("orders"), StringDeserializer::new, StringDeserializer::new)) {
            while (running.getAsBoolean()) {
                TxnResult<Committed> result = loop.transact(Duration.ofSeconds(1), (orders, outputs) -> {
                    for (var order : orders) {
                        outputs.send(new ProducerRecord<>("payments", order.key(), "paid " + order.value()));
                    }
                });
                if (!result.isSuccess() || result.orElseThrow().inputs() > 0) {
                    System.out.println(result);
                }
            }
        }
    }
}
