import static java.nio.charset.StandardCharsets.UTF_8;

import io.github.kafkatxn.cluster.*;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.jdbc.*;
import io.github.kafkatxn.processor.*;
import java.nio.file.*;
import java.sql.*;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.*;
import org.awaitility.Awaitility;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * Writes a sample of the tables and the outbox, such as {@code 6af203d5}, with the jars on the class path. Run
 * {@code java -cp CLASS_PATH WriteSample.java FOLDER JDBC_URL}, with a new folder and an empty PostgreSQL. The class
 * path needs the released {@code kafka-txn-jdbc} and {@code kafka-txn-test} with their dependencies, Awaitility and
 * PostgreSQL's driver.
 *
 * <ul>
 *   <li>{@code *.sql}: the statements with which that version creates its tables.
 *   <li>{@code positions.tsv}, {@code outputs.tsv}: five applied orders; the outputs of three orders and one dead
 *       letter wait for Kafka.
 *   <li>{@code outbox.tsv}, {@code relay.tsv}: five rows; Kafka has committed the batch with the first two, but the
 *       relay has not deleted them.
 *   <li>{@code kafka-txn-cluster.data}: the archive of the cluster, with the position records of the outbox. In
 *       {@code 6af203d5}, it has format 2.
 * </ul>
 *
 * <p>The {@code .tsv} files contain the rows as PostgreSQL has returned them. {@code DatabaseContract},
 * {@code ReleasedDataTest} and {@code DamagedDataTest} read the sample.
 */
public class WriteSample {
    static final long TIME = 1_700_000_000_000L;
    static final PGSimpleDataSource SOURCE = new PGSimpleDataSource();

    public static void main(String[] args) throws Exception {
        Path folder = Path.of(args[0]);
        SOURCE.setUrl(args[1]);
        Awaitility.setDefaultTimeout(Duration.ofMinutes(1));
        Database.of(SOURCE).createTables();
        try (var kafka = ReferenceCluster.start(ClusterSettings.builder().nodes(1).data(folder).build())) {
            kafka.createTopics("orders:1", "payments:2", "dead:1", "events:2");
            kafka.configureShareGroup("workers");
            leaveOutboxRows(kafka);
            leaveOutputs(kafka);
        }
        Files.delete(folder.resolve("kafka-txn-cluster.data.lock"));
        for (String table : List.of("positions", "outputs", "outbox", "relay")) {
            Files.write(folder.resolve(table + ".tsv"), export("SELECT * FROM kafka_txn_" + table + " ORDER BY 1"));
        }
        for (String schema : List.of("h2.sql", "mysql.sql", "postgresql.sql")) {
            try (var statements = Database.class.getResourceAsStream(schema)) {
                Files.copy(statements, folder.resolve(schema));
            }
        }
    }

    /** A foreign key keeps the relay from deleting its second batch, which is committed in Kafka. */
    static void leaveOutboxRows(ReferenceCluster kafka) throws Exception {
        try (var outbox = Outbox.builder(Database.of(SOURCE), kafka.bootstrapServers(), "shop-outbox").start();
                var connection = SOURCE.getConnection();
                var sql = connection.createStatement()) {
            sql.execute("CREATE TABLE pin (id BIGINT REFERENCES kafka_txn_outbox)");
            connection.setAutoCommit(false);
            for (String value : List.of("deleted", "sent 1", "sent 2")) {
                outbox.send(connection, topic("events"), "k", value);
            }
            for (var record : allShapes("events")) {
                outbox.send(connection, topic("events"), record);
            }
            sql.execute("INSERT INTO pin VALUES (2)");
            connection.commit();
            Awaitility.await().until(() -> outbox.failure().isPresent());
        }
    }

    /** The database applies five orders, but Kafka commits only the first one. */
    static void leaveOutputs(ReferenceCluster kafka) throws Exception {
        Map<String, Object> client = Map.of("bootstrap.servers", kafka.bootstrapServers(), "linger.ms", 1_000);
        var processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "shop")
                .on(topic("orders"), JdbcTransform.of(SOURCE, (connection, order, outputs) -> {
                    switch (order.value()) {
                        case "none" -> {}
                        case "many" -> allShapes("payments").forEach(each -> outputs.send(topic("payments"), each));
                        case "bad" -> throw new RejectedRecordException("a bad order");
                        default -> outputs.send(topic("payments"), "k", order.value());
                    }
                }))
                .deadLetterTopic("dead")
                .shutdownTimeout(Duration.ofSeconds(2))
                .build();
        try (var producer = new KafkaProducer<>(client, new StringSerializer(), new StringSerializer());
                var admin = Admin.create(client)) {
            producer.send(new ProducerRecord<>("orders", 0, TIME, "k", "committed")).get();
            processor.start();
            kafka.awaitLagZero("shop");
            var fault = kafka.faults().on(ApiKey.END_TXN).everyTime().dropBeforeHandling();
            for (String value : List.of("one", "none", "many", "bad")) {
                producer.send(new ProducerRecord<>("orders", 0, TIME, "k", value));
            }
            Awaitility.await().until(() -> export("SELECT next_offset FROM kafka_txn_positions").contains("5"));
            fault.awaitHit();
            processor.close();
            for (TransactionListing listed : admin.listTransactions().all().get()) {
                admin.fenceProducers(List.of(listed.transactionalId())).all().get();
            }
            Awaitility.await().until(() -> admin.listTransactions().all().get().stream()
                    .noneMatch(listed -> listed.state().name().matches("ONGOING|PREPARE.*")));
        }
    }

    static List<ProducerRecord<String, String>> allShapes(String topic) {
        var full = new ProducerRecord<>(topic, 1, TIME, "k", "12 \u20ac");
        full.headers().add("\u00e4", "1".getBytes(UTF_8)).add("\u00e4", new byte[0]).add("null", null);
        return List.of(full, new ProducerRecord<>(topic, 1, null, ""), new ProducerRecord<>(topic, "k", null));
    }

    static Topic<String, String> topic(String name) {
        return Topic.of(name, Serdes::String, Serdes::String);
    }

    /** {@return the names of the columns, then the rows} */
    static List<String> export(String query) throws SQLException {
        try (var connection = SOURCE.getConnection(); var rows = connection.createStatement().executeQuery(query)) {
            List<String> lines = new ArrayList<>();
            do {
                StringJoiner line = new StringJoiner("\t");
                for (int i = 1; i <= rows.getMetaData().getColumnCount(); i++) {
                    line.add(lines.isEmpty() ? rows.getMetaData().getColumnName(i) : rows.getString(i));
                }
                lines.add(line.toString());
            } while (rows.next());
            return lines;
        }
    }
}
