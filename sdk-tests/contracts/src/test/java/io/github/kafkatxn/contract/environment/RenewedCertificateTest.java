package io.github.kafkatxn.contract.environment;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.OWN;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.apache.ApacheKafka;
import io.github.kafkatxn.contract.support.ApacheKafkaTarget;
import io.github.kafkatxn.contract.support.Certificates;
import io.github.kafkatxn.contract.support.KafkaTarget;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ShareFixture;
import io.github.kafkatxn.jdbc.Database;
import io.github.kafkatxn.jdbc.Outbox;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionPool;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.BatchResult;
import io.github.kafkatxn.result.TxnError;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.SslAuthenticationException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;

/**
 * The key store of an application is renewed on disk. The broker restarts, and refuses the old certificate from then
 * on, as after its expiry.
 */
@Tag("exhaustive")
@OnCluster(OWN)
class RenewedCertificateTest extends ShareFixture {
    @AutoClose
    private final Certificates certificates = new Certificates();

    @AutoClose
    private final ApacheKafka kafka = startWithMutualTls();

    final KafkaTarget target = new ApacheKafkaTarget(kafka, 2, null);

    private ApacheKafka startWithMutualTls() {
        var builder = ApacheKafka.builder()
                .quickStart()
                .heapMiB(384)
                .longBrokerSessionTimeout()
                .brokerProperty("ssl.client.auth", "required")
                .brokerProperty("listener.security.protocol.map", "CLIENT:SSL,CONTROLLER:PLAINTEXT");
        certificates
                .ofBroker()
                .forEach((name, value) -> builder.clientProperty(name, value).brokerProperty(name, value));
        return builder.start();
    }

    @Override
    protected boolean usesLedger() {
        return true;
    }

    @Test
    @Timeout(value = 360, threadMode = ThreadMode.SEPARATE_THREAD)
    void allOwnersOfClientsContinueWithoutARestart() throws Exception {
        Topics group = topics(1);
        Topics share = shareTopics(1);
        String ofPool = topic("pool", 1);
        String ofOutbox = topic("outbox", 1);
        String ofProducer = topic("producer", 1);
        Processor groupProcessor = startCopy(withDefaults(group), group);
        Processor shareProcessor = startCopy(exactlyOnceOnly(share), share);
        try (var pool = TransactionPool.start(producerSettings(), 2, StringSerializer::new, StringSerializer::new);
                Outbox outbox = startOutbox();
                var producer = TransactionalProducer.create(
                        producerSettings(), StringSerializer::new, StringSerializer::new)) {
            producer.init().orElseThrow();
            for (List<String> values : List.of(List.of("before"), List.of("before", "after"))) {
                String value = values.get(values.size() - 1);
                if (value.equals("after")) {
                    renewAndRestart();
                }
                append(group, 0, List.of(value));
                append(share, 0, List.of(value));
                store(outbox, ofOutbox, value);
                assertThat(pool.run(Duration.ofSeconds(60), batch -> batch.send(new ProducerRecord<>(ofPool, value))))
                        .isInstanceOf(BatchResult.Committed.class);

                whileRunning(
                        groupProcessor,
                        () -> probe().committedValues(group.out()).contains(value));
                whileRunning(
                        shareProcessor,
                        () -> probe().committedValues(share.out()).contains(value));
                for (String topic : List.of(group.out(), share.out(), ofPool, ofOutbox)) {
                    eventually("the records of " + topic)
                            .untilAsserted(() ->
                                    assertThat(probe().committedValues(topic)).isEqualTo(values));
                }
            }
            assertOnlyANewProducerWorks(producer, ofProducer);
        }
    }

    private void renewAndRestart() {
        certificates.renewApplication();
        int broker = kafka.brokerIds().get(0);
        kafka.stop(broker);
        kafka.restart(broker);
    }

    /** The application owns a single producer. Its failure also shows that the broker refuses the old certificate. */
    private void assertOnlyANewProducerWorks(TransactionalProducer<String, String> old, String topic) {
        TxnError error = old.partitionsFor(topic).error().orElseThrow();
        assertThat(error.action()).isEqualTo(Action.STOP);
        assertThat(error.cause()).isInstanceOf(SslAuthenticationException.class);
        assertThat(error.message()).contains("Only a new producer reads renewed files");

        try (var renewed = old.recreate().orElseThrow()) {
            Transaction<String, String> transaction = renewed.beginTransaction().orElseThrow();
            var _ = transaction.send(new ProducerRecord<>(topic, "after"));
            assertThat(transaction.commit().error()).isEmpty();
        }
    }

    private Processor startCopy(ProcessorBuilder<?> builder, Topics topics) {
        certificates.ofApplication().forEach(builder::clientProperty);
        return start(builder.on(topics.input(), topics.copy()));
    }

    private Map<String, Object> client() {
        Map<String, Object> client = new HashMap<>(certificates.ofApplication());
        client.put("bootstrap.servers", bootstrapServers());
        return client;
    }

    private ProducerSettings producerSettings() {
        return ProducerSettings.builder()
                .properties(client())
                .transactionalId(unique("producer"))
                .build();
    }

    private Outbox startOutbox() throws SQLException {
        JdbcDataSource source = new JdbcDataSource();
        source.setURL("jdbc:h2:mem:" + unique("outbox") + ";DB_CLOSE_DELAY=-1");
        Database database = Database.of(source);
        database.createTables();
        var builder = Outbox.builder(database, bootstrapServers(), unique("outbox"));
        certificates.ofApplication().forEach(builder::property);
        return builder.start();
    }

    private static void store(Outbox outbox, String topic, String value) throws SQLException {
        try (Connection connection = outbox.dataSource().getConnection()) {
            connection.setAutoCommit(false);
            outbox.send(connection, strings(topic), "key", value);
            connection.commit();
        }
    }
}
