package quickstart.service;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static quickstart.service.Services.get;
import static quickstart.service.Services.keys;
import static quickstart.service.Services.start;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.deadletter.LetterFilter;
import io.github.kafkatxn.processor.PartitionStatus;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

@WithKafka
class TransferServiceTest {
    @Test
    void eachOrderIsBookedOnceOrIsADeadLetter(ReferenceCluster kafka) throws Exception {
        kafka.createTopics("orders", "debits", "credits");
        kafka.produce("orders", "order-1", "{\"from\": \"A-1\", \"to\": \"B-1\", \"cents\": 100}");

        try (var service = start(kafka, Transfers::apply)) {
            // A new group first commits its start offsets. The faults come later, so that they hit an order.
            kafka.awaitLagZero("transfers", "orders");
            kafka.faults().on(ApiKey.PRODUCE).topic("credits").once().answerWith(Errors.TRANSACTION_ABORTABLE);
            kafka.faults().on(ApiKey.END_TXN).onCall(2).closeAfterHandling(); // the commit after the abort
            kafka.produce("orders", "order-2", "{\"from\": \"A-2\", \"to\": \"B-2\", \"cents\": 200}");
            kafka.awaitLagZero("transfers", "orders");
            kafka.produce("orders", "order-3", "no JSON");
            kafka.produce("orders", "order-4", "{\"from\": \"A-4\", \"cents\": 400}");
            kafka.produce("orders", "order-5", "{\"from\": \"A-5\", \"to\": \"B-5\", \"cents\": 500}");
            kafka.awaitLagZero("transfers", "orders");
            assertEquals("200 UP", get(service.monitoring, "/health"));
            service.processor.close(); // The meters follow the commit.
            assertTrue(get(service.monitoring, "/metrics").contains("kafka_txn_dead_letters_records_total 2.0"));
        }

        assertEquals(List.of("A-1", "A-2", "A-5"), keys(kafka, "debits"));
        assertEquals(List.of("B-1", "B-2", "B-5"), keys(kafka, "credits"));
        assertEquals(List.of("order-3", "order-4"), keys(kafka, "orders-dead"));
        kafka.faults().verifyUsed();
    }

    @Test
    void aBrokenDeploymentIsUnhealthyAndItsReplaysStayOutOfTheInput(ReferenceCluster kafka) throws Exception {
        kafka.createTopics("orders", "debits", "credits");
        List<String> accounts = IntStream.range(10, 60).mapToObj(n -> "A-" + n).toList();
        // With one key, the orders fail in their order, although the back-off is random.
        accounts.forEach(
                from -> kafka.produce("orders", "B", "{\"from\": \"" + from + "\", \"to\": \"B\", \"cents\": 1}"));

        try (var broken = start(kafka, (order, outputs) -> {
            throw new IllegalStateException("a bug");
        })) {
            await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> {
                assertEquals(
                        "503 orders-0 waits at offset 10: TOO_MANY_DEAD_LETTERS", get(broken.monitoring, "/health"));
                assertEquals(10, kafka.records("orders-dead").size());
            });
        }
        try (var repaired = start(kafka, Transfers::apply)) {
            kafka.awaitLagZero("transfers", "orders");
            repaired.processor.deadLetters().build().replay(LetterFilter.all());
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> keys(kafka, "debits").size() >= accounts.size());
            assertEquals("200 UP", get(repaired.monitoring, "/health"));
        }

        assertEquals(accounts, keys(kafka, "debits").stream().sorted().toList());
        assertEquals(accounts.size(), kafka.records("orders").size());
    }

    @Test
    void aRenamedFieldIsUnhealthyAndCostsFewLetters(ReferenceCluster kafka) throws Exception {
        RenamedField.createBacklog(kafka);

        try (var service = start(kafka, Transfers::apply)) {
            RenamedField.assertUnhealthyWithFewLetters(kafka, service.monitoring);
        }
    }

    @Test
    void silentBrokersAreUnhealthy(ReferenceCluster kafka) throws Exception {
        kafka.createTopics("orders", "debits", "credits");
        try (var service = start(kafka, Transfers::apply)) {
            var silence = kafka.faults().onAny().everyTime().hold();
            assertEquals("503 the brokers do not answer", get(service.monitoring, "/health"));
            silence.remove();
        }
    }

    @Test
    void theMetersAnswerWhileAHealthCheckWaits(ReferenceCluster kafka) throws Exception {
        var status = new CompletableFuture<List<PartitionStatus>>();
        var waits = new AtomicBoolean();
        Supplier<List<PartitionStatus>> slowStatus = () -> {
            waits.set(true);
            return status.join();
        };
        try (var monitoring = new Monitoring(Services.properties(kafka), slowStatus, () -> "meters")) {
            var health = new FutureTask<>(() -> get(monitoring, "/health"));
            new Thread(health).start();
            try {
                await().atMost(Duration.ofMinutes(1)).untilTrue(waits);
                assertEquals("200 meters", get(monitoring, "/metrics"));
            } finally {
                status.complete(List.of());
            }
            assertEquals("200 UP", health.get());
        }
    }
}
