package io.github.kafkatxn.contract.failure;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.Databases;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.jdbc.JdbcTransform;
import io.github.kafkatxn.metrics.TransactionMetrics;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.RecordTransform;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.resilience4j.core.IntervalFunction;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Every record fails for a while, with an exception that the processor does not know as an outage. */
@OnCluster(REFERENCE)
class AllRecordsFailTest extends ProcessorFixture {
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theGuardKeepsGoodRecordsAndLetsBadOnesGo(boolean withDatabase) throws SQLException {
        Topics topics = topics(2);
        feedUniqueKeys(topics, 0, 30);
        feedUniqueKeys(topics, 1, 30);
        AtomicBoolean broken = new AtomicBoolean(true);
        RecordTransform<String, String> transform = (record, outputs) -> {
            if (broken.get() || record.value().equals("1:0020")) {
                throw new IllegalStateException("503");
            }
            topics.copy().transform(record, outputs);
        };
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        try (var log = new CapturedLog();
                var metrics = TransactionMetrics.create(registry)) {
            ProcessorBuilder<ExactlyOnceProcessor> builder = withLongTimeouts(withDefaults(topics))
                    .maxDeadLettersInARow(3)
                    .backoff(IntervalFunction.of(1))
                    .listener(metrics);
            start(
                    withDatabase
                            ? builder.on(
                                    topics.input(),
                                    JdbcTransform.of(
                                            Databases.create(),
                                            (connection, record, outputs) -> transform.transform(record, outputs)))
                            : builder.on(topics.input(), transform));
            Gauge suspended = registry.get("kafka.txn.suspended.records").gauge();
            eventually("all records that can be tried").until(() -> suspended.value() == (withDatabase ? 2 : 57));
            assertThat(registry.get("kafka.txn.outages.running").gauge().value())
                    .isOne();

            broken.set(false);

            assertExactlyOnce(topics);
            assertThat(probe().committedValues(topics.deadLetters())).hasSize(4).endsWith("1:0020");
            assertThat(suspended.value()).isZero();
            assertThat(log.lines("has reached maxDeadLettersInARow=3")).isNotEmpty();
        }
    }

    @Test
    void theGuardAlsoCountsOutputsThatOnlyTheBrokerRejects() {
        Topics topics = topics(1);
        feedUniqueKeys(topics, 0, 6);
        FaultRule invalid = cluster()
                .faults()
                .on(ApiKey.PRODUCE)
                .topic(topics.out())
                .everyTime()
                .answerWith(Errors.INVALID_RECORD);
        ProcessorEvents events = new ProcessorEvents();
        start(withLongTimeouts(withDefaults(topics))
                .maxAttempts(1)
                .maxDeadLettersInARow(2)
                .listener(events)
                .on(topics.input(), topics.copy()));
        eventually("the suspension").until(() -> !events.outages().isEmpty());

        invalid.remove();

        assertExactlyOnce(topics);
        assertThat(probe().committedValues(topics.deadLetters())).hasSize(2);
    }

    @Test
    void rejectedRecordsDoNotCount() {
        Topics topics = topics(1);
        feed(topics, 0, 10);

        start(withDefaults(topics).maxDeadLettersInARow(1).on(topics.input(), (record, outputs) -> {
            throw new RejectedRecordException("invalid");
        }));

        assertExactlyOnce(topics);
    }

    @Test
    void withoutTheGuardOneErrorNamesIt() {
        Topics topics = topics(1);
        feedUniqueKeys(topics, 0, 200);

        try (var log = new CapturedLog()) {
            start(withDefaults(topics).maxAttempts(1).on(topics.input(), (record, outputs) -> {
                throw new IllegalStateException("503");
            }));

            assertExactlyOnce(topics);
            assertThat(log.lines("it becomes a dead letter in")).hasSize(50);
            assertThat(log.lines("set maxDeadLettersInARow"))
                    .singleElement()
                    .asString()
                    .contains("ERROR", topics.in());
        }
    }
}
