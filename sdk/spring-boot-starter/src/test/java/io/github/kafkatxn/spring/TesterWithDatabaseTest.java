package io.github.kafkatxn.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.jdbc.Database;
import io.github.kafkatxn.jdbc.JdbcTransform;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.processor.TransformResult;
import io.github.kafkatxn.processor.TransformTester;
import io.github.kafkatxn.processor.TransformVerdict;
import io.github.kafkatxn.spring.IsolationTest.Methods;
import java.sql.Connection;
import java.util.function.Consumer;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Spring's methods and callbacks join the transaction of a {@link TransformTester} as they join that of a processor.
 */
@Tag("exhaustive")
class TesterWithDatabaseTest {
    private static final Topic<String, String> ORDERS = Topic.of("orders", Serdes::String, Serdes::String);

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMethodGetsItsIsolationLevelWithoutAFailedAttempt(boolean jpa) {
        IsolationTest.application(jpa).run(context -> {
            Methods methods = context.getBean(Methods.class);
            try (var tester = tester(context, order -> {
                Runnable book = () -> IsolationTest.book(context, order);
                switch (order) {
                    case "strict" -> methods.serializable(book);
                    case "failing" ->
                        methods.serializable(() -> {
                            book.run();
                            throw new IllegalStateException("no such account");
                        });
                    case "mixed" -> {
                        methods.repeatable(book);
                        methods.serializable(book);
                    }
                    default -> methods.required(book);
                }
            })) {
                assertThat(tester.process(ORDERS, "a", "strict").verdict()).isEqualTo(TransformVerdict.SUCCESS);
                assertThat(tester.process(ORDERS, "a", "usual").verdict()).isEqualTo(TransformVerdict.SUCCESS);
                assertThat(tester.process(ORDERS, "a", "failing").failure().orElseThrow())
                        .hasMessage("no such account");
                assertThat(tester.process(ORDERS, "a", "mixed").verdict()).isEqualTo(TransformVerdict.STOP);
            }

            assertThat(IsolationTest.bookings(context))
                    .containsExactly(
                            "strict " + Connection.TRANSACTION_SERIALIZABLE,
                            "usual " + Connection.TRANSACTION_READ_COMMITTED);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRecordWithACallbackSucceedsUnlessTheDatabaseRollsBackDuringTheCommit(boolean rollsBack) {
        IsolationTest.application(false).run(context -> {
            var callback = new TransactionSynchronization() {
                @Override
                public void beforeCompletion() {
                    context.getBean(JdbcTemplate.class).execute(rollsBack ? "ROLLBACK" : "SELECT 1");
                }
            };
            try (var tester =
                    tester(context, _ -> TransactionSynchronizationManager.registerSynchronization(callback))) {
                TransformResult result = tester.process(ORDERS, "a", "1");

                assertThat(result.verdict())
                        .isEqualTo(rollsBack ? TransformVerdict.DEAD_LETTER : TransformVerdict.SUCCESS);
            }
        });
    }

    /** Each record has only one attempt. */
    private static TransformTester tester(ApplicationContext context, Consumer<String> code) {
        context.getBean(JdbcTemplate.class).execute("CREATE TABLE booked (id INT AUTO_INCREMENT, name VARCHAR(50))");
        return TransformTester.of(ExactlyOnceProcessor.builder("unused:9092", "bank")
                .on(
                        ORDERS,
                        JdbcTransform.of(context.getBean(Database.class), (_, order, _) -> code.accept(order.value())))
                .maxAttempts(1)
                .deadLetterTopic("orders-dead"));
    }
}
