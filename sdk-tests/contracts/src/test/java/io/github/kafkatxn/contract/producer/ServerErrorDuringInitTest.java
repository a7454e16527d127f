package io.github.kafkatxn.contract.producer;

import static io.github.kafkatxn.contract.support.Calls.createProducer;
import static io.github.kafkatxn.contract.support.Calls.error;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnResult;
import io.github.resilience4j.retry.RetryConfig;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.NetworkException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A broker returns UNKNOWN_SERVER_ERROR or no response during {@code init()}. In most cases this is temporary. */
@Timeout(180)
@WithKafka
@Tag("exhaustive")
class ServerErrorDuringInitTest {

    @ParameterizedTest
    @EnumSource(names = {"FIND_COORDINATOR", "INIT_PRODUCER_ID"})
    void initSucceedsIfTheErrorIsTemporary(ApiKey request, ReferenceCluster cluster) {
        cluster.faults().on(request).times(2).answerWith(Errors.UNKNOWN_SERVER_ERROR);
        try (TransactionalProducer<String, String> producer =
                createProducer(cluster, settings -> settings.callTimeout(Duration.ofSeconds(30)))) {
            producer.init().orElseThrow();

            producer.beginTransaction().orElseThrow().commit().orElseThrow();
        }
    }

    @Test
    void aTimeoutAfterAServerErrorNamesALongBackoff(ReferenceCluster cluster) {
        cluster.faults().on(ApiKey.FIND_COORDINATOR).once().answerWith(Errors.UNKNOWN_SERVER_ERROR);
        cluster.faults().on(ApiKey.INIT_PRODUCER_ID).everyTime().hold();
        try (var producer = createProducer(
                cluster,
                settings -> settings.callTimeout(Duration.ofSeconds(10)).property("retry.backoff.ms", 1_100))) {
            assertThat(error(producer.init()).message()).contains("retry.backoff.ms=1100", "an earlier attempt");
        }
    }

    @Test
    void theDiagnosisDoesNotClaimToHaveWaitedForTheWholeCall(ReferenceCluster cluster) {
        cluster.faults().on(ApiKey.FIND_COORDINATOR).everyTime().hold();
        try (TransactionalProducer<String, String> producer =
                createProducer(cluster, settings -> settings.callTimeout(Duration.ofSeconds(4)))) {
            assertThat(error(producer.init()).message())
                    .contains("within 3000 ms")
                    .doesNotContain("within 4000 ms");
        }
    }

    /**
     * The application repeats the call or replaces the producer, as the action says, until the broker has recovered.
     */
    @ParameterizedTest
    @EnumSource(names = {"FIND_COORDINATOR", "INIT_PRODUCER_ID"})
    void theApplicationCanRetryUntilTheErrorEnds(ApiKey request, ReferenceCluster cluster) {
        FaultRule broken = cluster.faults().on(request).everyTime().answerWith(Errors.UNKNOWN_SERVER_ERROR);
        try (TransactionalProducer<String, String> producer =
                createProducer(cluster, settings -> settings.callTimeout(Duration.ofSeconds(2)))) {
            TxnResult<TransactionalProducer<String, String>> result = producer.init();
            while (broken.hits() < 5) {
                result = recover(producer, error(result));
            }
            broken.remove();
            while (!result.isSuccess()) {
                result = recover(producer, error(result));
            }

            try (TransactionalProducer<String, String> next = result.orElseThrow()) {
                assertThat(next.beginTransaction().isSuccess()).isTrue();
            }
        }
    }

    @Test
    void theResultNamesTheErrorOfTheBroker(ReferenceCluster cluster) {
        cluster.faults().on(ApiKey.INIT_PRODUCER_ID).everyTime().answerWith(Errors.UNKNOWN_SERVER_ERROR);
        cluster.faults().on(ApiKey.FIND_COORDINATOR).everyTime().delay(Duration.ofMillis(50));
        try (var producer = createProducer(cluster, settings -> settings.callTimeout(Duration.ofSeconds(15)))) {
            TxnError error = producer.init().error().orElseThrow();

            assertThat(error.message()).contains("unexpected error when processing the request");
            assertThat(error.action()).isEqualTo(Action.RETRY_CALL);
        }
    }

    @Test
    void maxAttemptsLimitsTheNumberOfClients(ReferenceCluster cluster) {
        FaultRule errors =
                cluster.faults().on(ApiKey.INIT_PRODUCER_ID).times(3).answerWith(Errors.UNKNOWN_SERVER_ERROR);
        RetryConfig twice = RetryConfig.custom().maxAttempts(2).build();
        try (var producer = createProducer(cluster, settings -> settings.retry(twice))) {
            assertThat(producer.init().isSuccess()).isFalse();

            assertThat(errors.hits()).isEqualTo(2);
        }
    }

    @Test
    void initCanBeRepeatedIfTheNewClientCouldNotBeCreated(ReferenceCluster cluster) {
        cluster.faults().on(ApiKey.INIT_PRODUCER_ID).once().answerWith(Errors.UNKNOWN_SERVER_ERROR);
        AtomicInteger clients = new AtomicInteger();
        ProducerSettings settings = ProducerSettings.builder()
                .bootstrapServers(cluster.bootstrapServers())
                .transactionalId("repeated")
                .build();
        try (var producer = TransactionalProducer.<String, String>create(settings, StringSerializer::new, () -> {
            if (clients.incrementAndGet() == 2) {
                throw new NetworkException("the second client cannot be created");
            }
            return new StringSerializer();
        })) {
            assertThat(producer.init().isSuccess()).isFalse();

            assertThat(producer.init().isSuccess()).isTrue();
        }
    }

    @Test
    void aTimeoutNamesTheErrorOfAnEarlierAttempt(ReferenceCluster cluster) {
        cluster.faults().on(ApiKey.INIT_PRODUCER_ID).once().answerWith(Errors.UNKNOWN_SERVER_ERROR);
        cluster.faults().on(ApiKey.INIT_PRODUCER_ID).everyTime().hold();
        try (var producer = createProducer(cluster, settings -> settings.callTimeout(Duration.ofSeconds(10)))) {
            assertThat(producer.init().error().orElseThrow().message())
                    .contains("was not answered", "unexpected error when processing the request", "coordinator of")
                    .doesNotContain("advertised.listeners");
        }
    }

    @Test
    @SuppressWarnings("FutureReturnValueIgnored") // The commit fails if the record is not sent.
    void aTimeoutAfterAServerErrorNamesATransactionThatWaitsForItsMarkers(ReferenceCluster cluster) {
        cluster.createTopics("out:1");
        FaultRule markers =
                cluster.faults().on(ApiKey.WRITE_TXN_MARKERS).everyTime().answerWith(Errors.NOT_ENOUGH_REPLICAS);
        try (var previous = createProducer(cluster, settings -> settings.transactionalId("same"));
                var producer = createProducer(
                        cluster, settings -> settings.transactionalId("same").callTimeout(Duration.ofSeconds(12)))) {
            var transaction = previous.init().orElseThrow().beginTransaction().orElseThrow();
            transaction.send(new ProducerRecord<>("out", "a"));
            transaction.commit().orElseThrow();
            markers.awaitHit();
            cluster.faults().on(ApiKey.INIT_PRODUCER_ID).once().answerWith(Errors.UNKNOWN_SERVER_ERROR);

            assertThat(error(producer.init()).message()).contains("PrepareCommit", "out-0");
        }
    }

    @Test
    void theWarningAboutANewClientNamesTheErrorOfTheBroker(ReferenceCluster cluster) {
        cluster.faults().on(ApiKey.INIT_PRODUCER_ID).once().answerWith(Errors.UNKNOWN_SERVER_ERROR);
        try (CapturedLog log = new CapturedLog();
                var producer = createProducer(cluster, settings -> settings)) {
            producer.init().orElseThrow();

            assertThat(log.lines("trying again with a new client"))
                    .singleElement()
                    .asString()
                    .contains("UnknownServerException");
        }
    }

    private static TxnResult<TransactionalProducer<String, String>> recover(
            TransactionalProducer<String, String> producer, TxnError error) {
        return switch (error.action()) {
            case RETRY_CALL -> producer.init();
            case RECREATE -> producer.recreate();
            case ABORT_AND_REPLAY, ABORT_AND_RESET_POSITIONS, STOP -> throw new AssertionError(error);
        };
    }
}
