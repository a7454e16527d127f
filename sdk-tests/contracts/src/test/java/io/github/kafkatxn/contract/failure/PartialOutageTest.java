package io.github.kafkatxn.contract.failure;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.Databases;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.jdbc.JdbcTransform;
import io.github.kafkatxn.loop.RecordLoop;
import io.github.kafkatxn.processor.RecordFailedException;
import io.github.kafkatxn.processor.RecordTransform;
import io.github.kafkatxn.producer.ProducerSettings;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The same timeout is a failed attempt inside a {@link RecordFailedException}, and an outage without it. */
@OnCluster(REFERENCE)
class PartialOutageTest extends ProcessorFixture {
    private static final String OF_PARTNER = "0:0001";
    private static final String IN_OUTAGE = "0:0003";

    enum Api {
        RECORD,
        BATCH,
        DATABASE,
        LOOP
    }

    @ParameterizedTest
    @EnumSource
    void onlyTheRecordOfTheFailingPartnerBecomesADeadLetter(Api api) throws SQLException {
        Topics topics = topics(1);
        feed(topics, 0, 5);
        AtomicInteger timeouts = new AtomicInteger(4);
        RecordTransform<String, String> transform = (record, outputs) -> {
            if (record.value().equals(OF_PARTNER)) {
                throw new RecordFailedException("the partner does not answer", new SQLTimeoutException());
            }
            if (record.value().equals(IN_OUTAGE) && timeouts.getAndDecrement() > 0) {
                throw new SQLTimeoutException();
            }
            topics.copy().transform(record, outputs);
        };

        var builder = withLongTimeouts(withDefaults(topics)).maxAttempts(2);
        switch (api) {
            case RECORD -> start(builder.on(topics.input(), transform));
            case BATCH ->
                start(builder.onBatch(topics.input(), (records, outputs) -> {
                    for (var record : records) {
                        transform.transform(record, outputs);
                    }
                }));
            case DATABASE ->
                start(builder.on(
                        topics.input(),
                        JdbcTransform.of(
                                Databases.create(), (_, record, outputs) -> transform.transform(record, outputs))));
            case LOOP -> runLoop(topics, transform);
        }

        awaitLagZero(topics);
        assertThat(probe().committedValues(topics.out())).containsExactly("0:0000", "0:0002", IN_OUTAGE, "0:0004");
        assertThat(probe().committedValues(topics.deadLetters())).containsExactly(OF_PARTNER);
    }

    private void runLoop(Topics topics, RecordTransform<String, String> transform) {
        var settings = ProducerSettings.builder()
                .properties(target().clientConfig())
                .transactionalId(topics.group())
                .build();
        try (var loop = RecordLoop.builder(settings)
                .on(topics.input(), transform)
                .deadLetterTopic(topics.deadLetters())
                .maxAttempts(2)
                .consume(topics.group())) {
            while (!probe().committedValues(topics.out()).contains("0:0004")) {
                var _ = loop.transact(Duration.ofMillis(50));
            }
        }
    }
}
