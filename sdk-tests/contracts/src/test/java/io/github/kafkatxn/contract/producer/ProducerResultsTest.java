package io.github.kafkatxn.contract.producer;

import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProducerFixture;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnResult;
import io.github.resilience4j.retry.RetryConfig;
import java.net.ConnectException;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLHandshakeException;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

/** The results and the log of a producer neither hide a problem nor blame a good record. */
@OnCluster(REFERENCE)
class ProducerResultsTest extends ProducerFixture {
    private static final Duration LONG = Duration.ofSeconds(30);

    /** This test and the next four produce the examples in the categories of {@code broker-errors.md}. */
    @Test
    void aCommitThatHasTimedOutIsRetriable() {
        Transaction<String, String> transaction = withRecord(withShortCommit(), topic("out"));
        FaultRule held = cluster().faults().on(ApiKey.END_TXN).everyTime().holdAnswer();
        TxnResult<?> result = transaction.commit();
        held.remove();

        assertThat(result).isInstanceOf(TxnResult.Retriable.class);
        eventually("the repeated commit")
                .pollInSameThread()
                .until(() -> transaction.commit().isSuccess());
    }

    @Test
    void aMissingTopicIsRefreshRetriableOutsideATransaction() {
        TransactionalProducer<String, String> producer = withShortCommit();
        String missing = unique("missing");

        // The timeout has no cause until a broker has answered.
        TxnResult<?> result = eventually("the metadata")
                .until(
                        () -> producer.partitionsFor(missing),
                        each -> error(each).cause().getCause() instanceof UnknownTopicOrPartitionException);

        assertThat(result).isInstanceOf(TxnResult.RefreshRetriable.class);
        assertThat(result.action()).contains(Action.RETRY_CALL);
    }

    @Test
    void aRecordThatWasNotDeliveredIsAbortable() {
        Transaction<String, String> transaction =
                withShortCommit().beginTransaction().orElseThrow();
        assertThat(transaction.send(new ProducerRecord<>(unique("missing"), "a")))
                .isDone();

        assertThat(transaction.commit()).isInstanceOf(TxnResult.Abortable.class);
    }

    @Test
    void aFencedProducerIsApplicationRecoverableAndKeepsTheCause() {
        ProducerSettings.Builder settings = defaults();
        TransactionalProducer<String, String> producer = ready(settings);
        Transaction<String, String> transaction = withRecord(producer, topic("out"));
        ready(settings);

        List<TxnResult<?>> results = new ArrayList<>(List.of(
                transaction.commit(),
                transaction.abort(),
                transaction.flush(),
                producer.beginTransaction(),
                producer.init()));
        producer.close();
        results.add(producer.beginTransaction());

        assertThat(results).allSatisfy(ProducerResultsTest::assertFenced);
    }

    @Test
    void aMissingAclIsAnInvalidConfiguration() {
        cluster().faults().on(ApiKey.INIT_PRODUCER_ID).answerWith(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);

        assertThat(create(defaults()).init()).isInstanceOf(TxnResult.InvalidConfiguration.class);
    }

    /** Only the abort in {@code close()}, which has no result, learns that the producer is fenced. */
    @Test
    void theNextBeginNamesAFencingThatAnotherFailureHasHidden() {
        ProducerSettings.Builder settings = defaults();
        TransactionalProducer<String, String> producer = ready(settings);
        String out = topic("out");
        try (Transaction<String, String> transaction = withRecord(producer, out)) {
            assertThat(transaction.send(new ProducerRecord<>(out, "x".repeat(2_000_000))))
                    .isDone();
            ready(settings);
        }

        assertFenced(producer.beginTransaction());
    }

    private static void assertFenced(TxnResult<?> result) {
        assertThat(result).isInstanceOf(TxnResult.ApplicationRecoverable.class);
        assertThat(result.action()).contains(Action.RECREATE);
        assertThat(error(result).cause()).isInstanceOf(ProducerFencedException.class);
        assertThat(error(result).message()).contains("ProducerFencedException", "recreate() fences that instance");
    }

    /** A shutdown hook closes the producer while the application repeats the commit. */
    @Test
    void aCommitStaysInDoubtAfterAClose() {
        String out = topic("out");
        TransactionalProducer<String, String> producer = withShortCommit();
        Transaction<String, String> transaction = withRecord(producer, out);
        FaultRule held = cluster().faults().on(ApiKey.END_TXN).everyTime().holdAnswer();
        assertThat(transaction.commit().action()).contains(Action.RETRY_CALL);
        held.awaitHit();
        held.remove();

        producer.close(LONG);

        assertThat(probe().committedValues(out)).containsExactly("a");
        assertThat(transaction.commit().error().orElseThrow().inDoubt()).isTrue();
        assertThat(transaction.abort().error().orElseThrow().inDoubt()).isTrue();
    }

    /** The commit succeeds without the record, so only the log can report it. */
    @Test
    void logsARecordThatAnotherThreadSendsDuringTheCommit() {
        String out = topic("out");
        Transaction<String, String> transaction = withRecord(ready(defaults()), out);
        FaultRule held = cluster().faults().on(ApiKey.END_TXN).everyTime().holdAnswer();
        try (CapturedLog log = new CapturedLog()) {
            CompletableFuture<Void> late = CompletableFuture.runAsync(
                    () -> {
                        held.awaitHit();
                        assertThat(transaction.send(new ProducerRecord<>(out, "late")))
                                .isDone();
                        held.remove();
                    },
                    OWN_THREAD);

            transaction.commit().orElseThrow();

            late.join();
            assertThat(log.lines("a record for " + out + " was not sent")).hasSize(1);
        }
    }

    @Test
    void anUnavailableSchemaRegistryIsNotTheFaultOfTheRecord() {
        assertThat(errorsOfSerializer(
                        new SerializationException("cannot register the schema", new ConnectException()),
                        new SerializationException(new SSLHandshakeException("closed")),
                        new IllegalArgumentException(new HttpTimeoutException("no response")),
                        new RuntimeException(new InterruptedException())))
                .allMatch(error -> !error.recordLevel() && error.action() == Action.ABORT_AND_REPLAY);
    }

    @Test
    void aRecordIsNotReplayedIfItsSerializerFailsWithoutAnOutage() {
        assertThat(errorsOfSerializer(new RuntimeException("no JSON"), new KafkaException("no JSON")))
                .allMatch(error -> error.recordLevel() && error.action() == Action.STOP)
                .allMatch(error -> error.message().contains("no JSON"));
    }

    @Test
    void warnsOnceOfAMisspeltProperty() {
        try (CapturedLog log = new CapturedLog()) {
            defaults().property("lingr.ms", 1).build().toBuilder().build();
            ExactlyOnceProcessor.builder("localhost:1", "group")
                    .on(Topic.of("in", Serdes::String, Serdes::String), (record, outputs) -> {})
                    .consumerProperty("max.pol.records", 1)
                    .build()
                    .close();

            assertThat(log.lines("lingr.ms")).singleElement().asString().contains("linger.ms");
            assertThat(log.lines("max.pol.records")).singleElement().asString().contains("max.poll.records");
        }
    }

    private List<TxnError> errorsOfSerializer(RuntimeException... exceptions) {
        String out = topic("out");
        List<TxnError> errors = new ArrayList<>();
        Serializer<RuntimeException> throwing = (topic, exception) -> {
            throw exception;
        };
        try (TransactionalProducer<String, RuntimeException> producer =
                TransactionalProducer.create(defaults().build(), StringSerializer::new, () -> throwing)) {
            producer.init().orElseThrow();
            for (RuntimeException exception : exceptions) {
                Transaction<String, RuntimeException> transaction =
                        producer.beginTransaction().orElseThrow();
                assertThat(transaction.send(new ProducerRecord<>(out, exception)))
                        .isDone();
                errors.add(transaction.commit().error().orElseThrow());
                transaction.abort().orElseThrow();
            }
        }
        return errors;
    }

    private static Transaction<String, String> withRecord(
            TransactionalProducer<String, String> producer, String topic) {
        eventually("the metadata").until(() -> producer.partitionsFor(topic).isSuccess());
        Transaction<String, String> transaction = producer.beginTransaction().orElseThrow();
        assertThat(transaction.send(new ProducerRecord<>(topic, "a"))).succeedsWithin(LONG);
        return transaction;
    }

    /** {@return a producer that gives up a commit after 200 ms, but has the usual time for its records} */
    private TransactionalProducer<String, String> withShortCommit() {
        TransactionalProducer<String, String> producer = create(defaults()
                .property("max.block.ms", 200)
                .retry(RetryConfig.custom().maxAttempts(1).build()));
        eventually("the init").until(() -> producer.init().isSuccess());
        return producer;
    }

    private ProducerSettings.Builder defaults() {
        return ProducerSettings.builder().properties(target().clientConfig()).transactionalId(unique("id"));
    }
}
