package io.github.kafkatxn.payments;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.check.ExactlyOnceCheck;
import io.github.kafkatxn.check.Instance;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;

/** The recipe of {@code examples/check} for Spring Boot. To save time, the application gets only one fault. */
@Tag("exhaustive")
class PaymentsCheckTest {
    @Test
    void theApplicationSurvivesACrash() throws InterruptedException {
        var check = new ExactlyOnceCheck("payments", "payments", "notifications", "orders-dead")
                .only("CRASH_BEFORE:stage2:END_TXN:1");
        for (int i = 1; i <= 3; i++) {
            check.input("orders", "order-" + i, "{\"customer\":\"ada\",\"cents\":250}");
        }

        assertThat(check.run(PaymentsCheckTest::run).toString())
                .startsWith("PASSED")
                .contains("Your order order-3 is paid.");
    }

    private static void run(Instance instance) throws InterruptedException {
        var args = new ArrayList<>(List.of(
                "--spring.main.web-application-type=none",
                "--spring.kafka.bootstrap-servers=" + instance.producerConfig().get("bootstrap.servers")));
        instance.producerConfig().forEach((k, v) -> args.add("--spring.kafka.producer.properties." + k + "=" + v));
        instance.consumerConfig().forEach((k, v) -> args.add("--spring.kafka.consumer.properties." + k + "=" + v));
        try (var context = SpringApplication.run(PaymentsApplication.class, args.toArray(String[]::new))) {
            instance.awaitStop(() -> !context.isActive());
        }
    }
}
