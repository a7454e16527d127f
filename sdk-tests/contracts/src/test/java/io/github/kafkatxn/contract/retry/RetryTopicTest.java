package io.github.kafkatxn.contract.retry;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.APACHE_KAFKA;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.Fault;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.Databases;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.internal.config.Checks;
import io.github.kafkatxn.jdbc.Database;
import io.github.kafkatxn.jdbc.JdbcTransform;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.RecordTransform;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RetryTopicTest {

    @Nested
    @OnCluster(REFERENCE)
    class OnReferenceCluster extends RetryTopicContract {
        /**
         * The second commit of each processor fails for good, in turn before and after the coordinator has handled it.
         */
        @Tag("exhaustive")
        @ParameterizedTest
        @ValueSource(booleans = {false, true})
        void aCrashBeforeOrAfterEachCommitLosesAndDoublesNothing(boolean withDatabase) throws SQLException {
            Topics topics = topics(1);
            List<String> steps = List.of(topic("retry", 1), topic("retry", 1));
            feedUniqueKeys(topics, 0, 6);
            Database database = Databases.create();
            Map<String, AtomicInteger> attempts = new ConcurrentHashMap<>();
            RecordTransform<String, String> transform = (record, outputs) -> {
                // Attempts before a crash count too, so only a record that always fails is sure to reach each step.
                Checks.require(record.offset() < 5, "never succeeds");
                Checks.require(
                        attempts.computeIfAbsent(record.value(), value -> new AtomicInteger())
                                        .incrementAndGet()
                                > 2 * record.offset(),
                        "too early");
                topics.copy().transform(record, outputs);
            };
            BooleanSupplier finished = () -> probe().committedValues(topics.out())
                                    .size()
                            + probe().committedValues(topics.deadLetters()).size()
                    >= 6;

            for (int start = 0; !finished.getAsBoolean(); start++) {
                ProcessorBuilder<ExactlyOnceProcessor> builder =
                        withSteps(topics, steps).instance("only").giveUpAfter(Duration.ofMillis(1));
                Processor processor = create(
                        withDatabase
                                ? builder.on(
                                        topics.input(),
                                        JdbcTransform.of(
                                                database,
                                                (connection, record, outputs) -> transform.transform(record, outputs)))
                                : builder.on(topics.input(), transform));
                Fault commit = cluster().faults().on(ApiKey.END_TXN).onCall(2);
                short denied = Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED.code();
                FaultRule crash = start % 2 == 0
                        ? commit.answerWith(Errors.forCode(denied))
                        : commit.changeAnswer(EndTxnResponseData.class, answer -> answer.setErrorCode(denied));
                processor.start();
                eventually("the crash").until(() -> crash.hits() > 0 || finished.getAsBoolean());
                processor.close();
                cluster().faults().clear();
                fence(topics.group() + "/only/0/0");
                fence(topics.group() + "/only/0/1");
            }

            assertEachOnceInAnyOrder(topics);
            for (String step : steps) {
                assertThat(probe().committedValues(step)).isNotEmpty().doesNotHaveDuplicates();
            }
        }
    }

    @Nested
    @Tag("exhaustive")
    @OnCluster(APACHE_KAFKA)
    class OnApacheKafka extends RetryTopicContract {}
}
