package io.github.kafkatxn.payments;

import static io.github.kafkatxn.payments.PaymentsApplication.ORDERS;
import static io.github.kafkatxn.payments.PaymentsApplication.PAYMENTS;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.jdbc.Database;
import io.github.kafkatxn.jdbc.JdbcTransform;
import io.github.kafkatxn.payments.PaymentsApplication.Order;
import io.github.kafkatxn.payments.PaymentsApplication.Payment;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.TransformTester;
import io.github.kafkatxn.processor.TransformVerdict;
import io.github.kafkatxn.spring.ProcessorDefinition;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Transactional;

/** Tests a transform with a database, on H2 and without a cluster. */
class CreditLimitTest {

    /** A variant of the service that keeps the credit of each customer in a database. */
    @EnableAutoConfiguration
    static class PaymentsOnCredit {
        @Bean
        Credits credits(JdbcTemplate jdbc) {
            return new Credits(jdbc);
        }

        @Bean
        ProcessorDefinition payments(Database database, Credits credits) {
            return processor -> processor.on(ORDERS, JdbcTransform.of(database, (_, record, outputs) -> {
                Order order = record.value();
                credits.use(order);
                outputs.send(PAYMENTS, record.key(), new Payment(record.key(), order.customer(), order.cents()));
            }));
        }
    }

    static class Credits {
        private final JdbcTemplate jdbc;

        Credits(JdbcTemplate jdbc) {
            this.jdbc = jdbc;
        }

        @Transactional(isolation = Isolation.REPEATABLE_READ)
        public void use(Order order) {
            jdbc.update("UPDATE credits SET cents = cents - ? WHERE customer = ?", order.cents(), order.customer());
            if (left(order.customer()) < 0) {
                throw new RejectedRecordException("the credit of " + order.customer() + " is too low");
            }
        }

        public long left(String customer) {
            return jdbc.queryForObject("SELECT cents FROM credits WHERE customer = ?", Long.class, customer);
        }
    }

    @Test
    void anOrderAboveTheCreditBecomesADeadLetterAndUsesNoCredit() {
        try (var application = SpringApplication.run(
                PaymentsOnCredit.class,
                "--spring.main.web-application-type=none",
                "--kafka-txn.processors.payments.auto-startup=false",
                "--kafka-txn.jdbc.create-tables=true")) {
            application
                    .getBean(JdbcTemplate.class)
                    .execute("CREATE TABLE credits (customer VARCHAR(50), cents BIGINT) AS VALUES ('ada', 300)");
            // The properties of application.yaml do not apply to this builder.
            var builder =
                    ExactlyOnceProcessor.builder("unused:9092", "payments").deadLetterTopic("orders-dead");
            application.getBean("payments", ProcessorDefinition.class).define(builder);

            try (var tester = TransformTester.of(builder)) {
                var paid = tester.process(ORDERS, "1", new Order("ada", 250));
                var refused = tester.process(ORDERS, "2", new Order("ada", 100));

                assertThat(paid.outputs(PAYMENTS).getFirst().value()).isEqualTo(new Payment("1", "ada", 250));
                assertThat(refused.verdict()).isEqualTo(TransformVerdict.DEAD_LETTER);
                assertThat(application.getBean(Credits.class).left("ada")).isEqualTo(50);
            }
        }
    }
}
