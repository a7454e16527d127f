package io.github.kafkatxn.contract.producer;

import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.Calls.retry;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.ProducerFixture;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionalProducer;
import java.net.ConnectException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** {@code refusedRecord()} names the bad record among good ones, and never a good one. */
@SuppressWarnings("FutureReturnValueIgnored") // The commit returns the failure.
abstract class RefusedRecordContract extends ProducerFixture {
    private static final String GOOD = "g".repeat(300);

    private TransactionalProducer<String, String> producer;
    private String out;

    @BeforeEach
    void connect() {
        out = probe().createTopic(unique("out"), 1, Map.of("cleanup.policy", "compact", "max.message.bytes", "30000"));
        Serializer<String> values = (name, value) -> switch (value) {
            case "invalid" -> throw new SerializationException("no amount");
            case "outage" -> throw new SerializationException("no schema", new ConnectException("refused"));
            default -> value.getBytes(StandardCharsets.UTF_8);
        };
        var settings = settings().property("linger.ms", 100).property("max.request.size", 100_000);
        producer = closeAfterTest(TransactionalProducer.create(settings.build(), StringSerializer::new, () -> values));
        retry(producer::init).orElseThrow();
    }

    @Test
    void theBadRecordIsNamedBeforeAndAfterTheAbort() {
        List<ProducerRecord<String, String>> badRecords = List.of(
                new ProducerRecord<>(out, null, GOOD),
                new ProducerRecord<>(out, "above the limit of the topic", "x".repeat(50_000)),
                new ProducerRecord<>(out, "above the limit of the producer", "x".repeat(120_000)),
                new ProducerRecord<>(out, "key", "invalid"));
        for (int run = 0; run < 2 * badRecords.size(); run++) {
            var bad = badRecords.get(run / 2);
            boolean beforeTheAbort = run % 2 == 0;
            var transaction = producer.beginTransaction().orElseThrow();
            for (int index = 0; index < 10; index++) {
                transaction.send(index == run ? bad : good(), beforeTheAbort ? null : (metadata, exception) -> {});
            }
            assertThat(error(transaction.commit()).recordLevel()).as(bad.key()).isTrue();

            OptionalInt before = beforeTheAbort ? transaction.refusedRecord() : OptionalInt.of(run);
            retry(transaction::abort).orElseThrow();

            assertThat(List.of(before, transaction.refusedRecord()))
                    .as(bad.key())
                    .containsOnly(OptionalInt.of(run));
        }
    }

    @Test
    void aFailureThatNoRecordHasCausedNamesNone() {
        try (var transaction = producer.beginTransaction().orElseThrow()) {
            transaction.send(good());
            transaction.fail(new SerializationException("of the application"));
            assertNamesNone(transaction);
        }
        try (var transaction = producer.beginTransaction().orElseThrow()) {
            transaction.send(good(), (metadata, exception) -> {
                throw new SerializationException("of the callback");
            });
            assertNamesNone(transaction);
        }
        try (var transaction = producer.beginTransaction().orElseThrow()) {
            transaction.send(new ProducerRecord<>(out, "key", "outage"));
            assertNamesNone(transaction);
        }
    }

    ProducerRecord<String, String> good() {
        return new ProducerRecord<>(out, "key", GOOD);
    }

    static void assertNamesNone(Transaction<?, ?> transaction) {
        assertThat(transaction.commit().isSuccess()).isFalse();
        assertThat(transaction.refusedRecord()).isEmpty();
    }
}
