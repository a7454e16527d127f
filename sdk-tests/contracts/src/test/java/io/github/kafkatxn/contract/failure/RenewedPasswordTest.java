package io.github.kafkatxn.contract.failure;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.OWN;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.Calls;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.internal.admin.Answer;
import io.github.kafkatxn.internal.admin.ClusterAdmin;
import io.github.kafkatxn.internal.config.ClientSettings;
import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.loop.LoopOutputs;
import io.github.kafkatxn.loop.ShareOutputs;
import io.github.kafkatxn.loop.TransactionalLoop;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.ProcessorListener;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionPool;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.BatchResult;
import io.github.kafkatxn.result.TxnError;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The file is renewed, and the brokers refuse the old login of a client that already exists. */
@OnCluster(OWN)
class RenewedPasswordTest extends LoginFixture {
    enum Member {
        CLASSIC,
        CONSUMER,
        SHARE,
        LEDGER
    }

    /** Only the client that sends this request loses its connection, so no other client notices the refusal. */
    @ParameterizedTest
    @CsvSource({
        "CLASSIC, FETCH",
        "CONSUMER, FETCH",
        "CLASSIC, PRODUCE",
        "CLASSIC, TXN_OFFSET_COMMIT",
        "SHARE, SHARE_FETCH",
        "SHARE, TXN_SHARE_ACKNOWLEDGE",
        "LEDGER, FETCH"
    })
    @Tag("exhaustive")
    void aProcessorReplacesTheRefusedClient(Member member, ApiKey request) throws IOException {
        Topics topics = member == Member.SHARE || member == Member.LEDGER ? shareTopics(1) : topics(1);
        ProcessorEvents events = new ProcessorEvents();
        Processor processor = start(builder(member, topics).listener(events).on(topics.input(), topics.copy()));
        // The producer of the lane opens its connections in its first transactions.
        cluster.produce(topics.in(), "key", "first");
        whileRunning(processor, () -> events.processed() == 1);
        cluster.produce(topics.in(), "key", "second");
        whileRunning(processor, () -> events.processed() == 2);

        write("new");
        FaultRule refusal = refuseOldLogin();
        cluster.faults().on(request).fromClients().once().closeBeforeHandling();
        cluster.produce(topics.in(), "key", "during");
        whileRunning(processor, () -> refusal.hits() > 0);
        cluster.produce(topics.in(), "key", "after");

        whileRunning(processor, () -> values(topics.out()).size() >= 4);
        assertThat(values(topics.out())).containsExactlyInAnyOrder("first", "second", "during", "after");
    }

    /** The transform needs the metadata of its output topic from a producer that has no transaction. */
    @Test
    void anIdleProcessorContinues() throws IOException {
        Topics topics = topics(1);
        Processor processor = start(builder(Member.CLASSIC, topics).on(topics.input(), topics.copy()));
        whileRunning(processor, () -> probe().members(topics.group()) == 1);

        write("new");
        refuseOldLogin();
        closeAllConnections();
        cluster.produce(topics.in(), "key", "after");

        whileRunning(processor, () -> !values(topics.out()).isEmpty());
        assertThat(values(topics.out())).containsExactly("after");
    }

    /** The provider fails when the lane replaces its refused producer. */
    @Test
    void aProcessorOutlastsAFailingProvider() throws IOException {
        Topics topics = topics(1);
        CountDownLatch replaced = new CountDownLatch(1);
        ProcessorListener listener = new ProcessorListener() {
            @Override
            public void onProducerRecreated(int lane, String transactionalId, TxnError reason) {
                replaced.countDown();
            }
        };
        Processor processor =
                start(builder(Member.CLASSIC, topics).listener(listener).on(topics.input(), topics.copy()));
        // The producer of the lane opens its connections in its first transactions.
        cluster.produce(topics.in(), "key", "first");
        whileRunning(processor, () -> values(topics.out()).size() == 1);
        cluster.produce(topics.in(), "key", "second");
        whileRunning(processor, () -> values(topics.out()).size() == 2);

        Files.delete(file);
        cluster.faults().on(ApiKey.PRODUCE).fromClients().once().closeBeforeHandling();
        cluster.faults()
                .on(ApiKey.SASL_AUTHENTICATE)
                .where(
                        SaslAuthenticateRequestData.class,
                        login -> new String(login.authBytes(), UTF_8).endsWith("old-secret"))
                .once()
                .answerWith(Errors.SASL_AUTHENTICATION_FAILED);
        cluster.produce(topics.in(), "key", "during");

        whileRunning(
                processor,
                () -> replaced.getCount() == 0 && values(topics.out()).size() >= 3);
        assertThat(values(topics.out())).containsExactly("first", "second", "during");
    }

    @Test
    void aProducerKeepsTheLastCredentialsOfAFailingProvider() throws IOException {
        Topics topics = topics(1);
        ProducerSettings settings = producerSettings();
        write("new");
        var _ = settings.toBuilder().build();
        refuseOldLogin();
        Files.delete(file);

        try (var producer = TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new)) {
            var transaction = producer.init().orElseThrow().beginTransaction().orElseThrow();
            var offsets = Map.of(new TopicPartition(topics.in(), 0), new OffsetAndMetadata(0));
            var sent = transaction.send(new ProducerRecord<>(topics.out(), "value"));
            transaction
                    .sendOffsetsToTransaction(offsets, Calls.groupMetadata(topics.group(), -1, ""))
                    .orElseThrow();
            transaction.commit().orElseThrow();
            assertThat(sent).isDone();
        }

        eventually("the record")
                .untilAsserted(() -> assertThat(values(topics.out())).containsExactly("value"));
    }

    /** The file is renewed only after the first refusals. The application looks at no result. */
    @ParameterizedTest
    @EnumSource(names = {"CLASSIC", "CONSUMER", "SHARE"})
    @Tag("exhaustive")
    void aLoopReplacesItsClients(Member member) throws IOException {
        Topics topics = member == Member.SHARE ? shareTopics(1) : topics(1);
        List<TxnError> errors = new ArrayList<>();
        try (TransactionalLoop<String, String, ?> loop = loop(member, topics)) {
            cluster.produce(topics.in(), "key", "before");
            copyUntil(loop, topics, errors, () -> !values(topics.out()).isEmpty());

            errors.clear();
            refuseOldLogin();
            closeAllConnections();
            cluster.produce(topics.in(), "key", "after");
            copyUntil(
                    loop,
                    topics,
                    errors,
                    () -> errors.stream()
                                    .filter(error -> error.cause() instanceof AuthenticationException)
                                    .count()
                            > 2);
            write("new");

            copyUntil(loop, topics, errors, () -> values(topics.out()).contains("after"));
        }
        assertThat(values(topics.out())).containsExactly("before", "after");
        assertThat(errors).extracting(TxnError::action).doesNotContain(Action.STOP);
    }

    @Test
    void aLoopStopsIfItsFirstLoginIsRefused() {
        Topics topics = topics(1);
        refuseOldLogin();
        try (TransactionalLoop<String, String, ?> loop = loop(Member.CLASSIC, topics)) {
            TxnError error =
                    loop.transact(TIMEOUT, (records, outputs) -> {}).error().orElseThrow();

            assertThat(error.action()).isEqualTo(Action.STOP);
            assertThat(error.cause()).isInstanceOf(AuthenticationException.class);
        }
    }

    @Test
    void anAdminClientAnswersAgain() throws IOException {
        try (ClusterAdmin admin = ClusterAdmin.lasting(ClientSettings.of(client), waited -> false)) {
            String id = admin.clusterId(Deadline.in(TIMEOUT)).get();
            FaultRule refusal = refuseOldLogin();
            closeAllConnections();
            eventually("several refused clients")
                    .until(() ->
                            admin.clusterId(Deadline.in(TIMEOUT)).kind() == Answer.Kind.REFUSED && refusal.hits() > 3);

            write("new");

            eventually("an answer")
                    .untilAsserted(() -> assertThat(
                                    admin.clusterId(Deadline.in(TIMEOUT)).value())
                            .contains(id));
        }
    }

    @Test
    void aPoolCommitsEachCallWithTheRenewedFile() throws IOException {
        String topic = topic("out", 1);
        try (TransactionPool<String, String> pool = pool()) {
            assertThat(send(pool, topic, "before")).isInstanceOf(BatchResult.Committed.class);

            write("new");
            refuseOldLogin();
            closeAllConnections();

            for (String value : List.of("a", "b", "c")) {
                assertThat(send(pool, topic, value)).isInstanceOf(BatchResult.Committed.class);
            }
        }
        eventually("the records")
                .untilAsserted(() -> assertThat(values(topic)).containsExactly("before", "a", "b", "c"));
    }

    /** The broker gets the old password only after the file is renewed and the call has begun. */
    @Test
    void aPoolCommitsIfTheFileIsRenewedWhileItsProducerConnects() throws IOException {
        String topic = topic("out", 1);
        refuseOldLogin();
        FaultRule connecting = cluster.faults()
                .on(ApiKey.SASL_HANDSHAKE)
                .fromClients()
                .everyTime()
                .hold();
        try (TransactionPool<String, String> pool =
                TransactionPool.start(producerSettings(), 1, StringSerializer::new, StringSerializer::new)) {
            connecting.awaitHit();
            write("new");

            BatchResult result = pool.run(TIMEOUT, batch -> {
                batch.send(new ProducerRecord<>(topic, "value"));
                connecting.remove();
            });

            assertThat(result).isInstanceOf(BatchResult.Committed.class);
        }
    }

    /** With one replica, the delivery timeout is longer than the timeout of this call. */
    @Test
    @Tag("exhaustive")
    void aPoolDoesNotWaitForABrokerThatRefusesItsLogin() throws IOException {
        String topic = topic("out", 1);
        try (TransactionPool<String, String> pool =
                TransactionPool.start(producerSettings(), 1, StringSerializer::new, StringSerializer::new)) {
            assertThat(send(pool, topic, "first")).isInstanceOf(BatchResult.Committed.class);
            assertThat(send(pool, topic, "second")).isInstanceOf(BatchResult.Committed.class);

            write("new");
            refuseOldLogin();
            cluster.faults().on(ApiKey.PRODUCE).fromClients().once().closeBeforeHandling();

            assertThat(pool.run(Duration.ofSeconds(25), batch -> batch.send(new ProducerRecord<>(topic, "during"))))
                    .isInstanceOf(BatchResult.Committed.class);
        }
    }

    @Test
    void aPoolAnswersStopUntilTheFileIsRenewed() throws IOException {
        String topic = topic("out", 1);
        try (TransactionPool<String, String> pool = pool()) {
            assertThat(send(pool, topic, "before")).isInstanceOf(BatchResult.Committed.class);
            refuseOldLogin();
            closeAllConnections();

            assertThat(send(pool, topic, "refused")).isInstanceOfSatisfying(BatchResult.NotCommitted.class, result -> {
                assertThat(result.error().action()).isEqualTo(Action.STOP);
                assertThat(result.error().cause()).isInstanceOf(AuthenticationException.class);
            });
            write("new");

            eventually("a commit").until(() -> send(pool, topic, "after") instanceof BatchResult.Committed);
        }
        eventually("the records").untilAsserted(() -> assertThat(values(topic)).containsExactly("before", "after"));
    }

    private ProcessorBuilder<?> builder(Member member, Topics topics) {
        if (member == Member.LEDGER) {
            ledger(topics).create();
        }
        ProcessorBuilder<?> builder = switch (member) {
            case CLASSIC -> withDefaults(topics);
            case CONSUMER -> withDefaults(topics).consumerProperty("group.protocol", "consumer");
            case SHARE -> exactlyOnceOnly(topics);
            case LEDGER ->
                exactlyOnceOnly(topics).ledgerTopicPrefix(ledger(topics).prefix());
        };
        client.forEach(builder::clientProperty);
        return builder;
    }

    private TransactionalLoop<String, String, ?> loop(Member member, Topics topics) {
        var builder = TransactionalLoop.builder(producerSettings(), StringSerializer::new, StringSerializer::new);
        List<String> input = List.of(topics.in());
        if (member == Member.SHARE) {
            return builder.consumeShareGroup(topics.group(), input, StringDeserializer::new, StringDeserializer::new);
        }
        // A member that failed to leave its group would keep the partition for longer than the test waits.
        return (member == Member.CLASSIC
                        ? builder.consumerProperty("session.timeout.ms", SESSION_MILLIS)
                        : builder.consumerProperty("group.protocol", "consumer"))
                .consume(topics.group(), input, StringDeserializer::new, StringDeserializer::new);
    }

    @SuppressWarnings("unchecked") // Both kinds of loop have the serializers of loop().
    private static void copyUntil(
            TransactionalLoop<String, String, ?> loop, Topics topics, List<TxnError> errors, BooleanSupplier done) {
        eventually("progress of the loop").pollInSameThread().until(() -> {
            loop.transact(Duration.ofMillis(100), (records, outputs) -> {
                        for (ConsumerRecord<String, String> record : records) {
                            var copy = new ProducerRecord<>(topics.out(), record.key(), record.value());
                            if (outputs instanceof ShareOutputs<?, ?>) {
                                ((ShareOutputs<String, String>) outputs).send(record, copy);
                            } else {
                                ((LoopOutputs<String, String>) outputs).send(copy);
                            }
                        }
                    })
                    .error()
                    .ifPresent(errors::add);
            return done.getAsBoolean();
        });
    }

    private TransactionPool<String, String> pool() {
        return TransactionPool.start(producerSettings(), 2, StringSerializer::new, StringSerializer::new);
    }

    private static BatchResult send(TransactionPool<String, String> pool, String topic, String value) {
        return pool.run(TIMEOUT, batch -> batch.send(new ProducerRecord<>(topic, value)));
    }

    private void closeAllConnections() {
        cluster.stopNode(0);
        cluster.startNode(0);
    }
}
