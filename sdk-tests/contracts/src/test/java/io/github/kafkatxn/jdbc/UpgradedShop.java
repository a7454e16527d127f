package io.github.kafkatxn.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.Topic;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Runs the current code on the tables and the cluster of the {@link Sample}, without a migration. */
final class UpgradedShop implements AutoCloseable {
    /** The record that has all parts. The key "k" alone would select the partition 0. */
    private static final String FULL = "k=12 € at the given time [ä=[49], ä=[], null=null]";

    final ReferenceCluster kafka;
    final Database database;
    final List<String> applied = new CopyOnWriteArrayList<>();

    UpgradedShop(DataSource source, Path folder) throws Exception {
        database = Database.of(source)
                .withTablePrefix("old" + UUID.randomUUID().toString().substring(0, 8) + "_");
        Sample.restoreTables(database);
        kafka = Sample.startCluster(folder);
    }

    Processor startProcessor() {
        Processor processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "shop")
                .on(topic("orders"), JdbcTransform.of(database, (connection, order, outputs) -> {
                    applied.add(order.value());
                    outputs.send(topic("payments"), order.key(), order.value());
                }))
                .consumerProperty("fetch.max.wait.ms", 20)
                .deadLetterTopic("dead")
                .build();
        processor.start();
        return processor;
    }

    Outbox startOutbox() {
        return Outbox.builder(database, kafka.bootstrapServers(), "shop-outbox").start();
    }

    void assertProcessorContinues() throws SQLException {
        kafka.produce("orders", "k", "new");
        try (Processor processor = startProcessor()) {
            Shop.await(() ->
                    processor.stopReason().isPresent() || values("payments").contains("new"));
            assertThat(processor.stopReason()).isEmpty();
            assertThat(applied).containsExactly("new");
            Shop.await(() -> query("SELECT 1 FROM #outputs").isEmpty());
        }
        assertThat(query("SELECT next_offset FROM #positions")).containsExactly("6");
        assertThat(read("payments", 0)).containsExactly("k=committed", "k=one", "k=null", "k=new");
        assertThat(read("payments", 1)).containsExactly(FULL, "null=");
        assertThat(read("dead", 0)).singleElement().asString().startsWith("k=bad ");
        assertThat(kafka.records("dead").get(0).headers())
                .containsEntry("kafkatxn.dead-letter.offset", "4")
                .containsEntry("kafkatxn.dead-letter.message", "a bad order");
    }

    /** Only the position record shows that Kafka already has the rows "sent 1" and "sent 2". */
    void assertOutboxContinues() throws SQLException {
        try (Outbox outbox = startOutbox();
                Connection connection = database.dataSource.getConnection()) {
            connection.setAutoCommit(false);
            outbox.send(connection, topic("events"), "k", "new");
            connection.commit();
            Shop.await(() -> outbox.failure().isPresent()
                    || query("SELECT 1 FROM #outbox").isEmpty());
            assertThat(outbox.failure()).isEmpty();
        }
        assertThat(read("events", 0)).containsExactly("k=deleted", "k=sent 1", "k=sent 2", "k=null", "k=new");
        assertThat(read("events", 1)).containsExactly(FULL, "null=");
    }

    List<String> values(String topic) {
        return kafka.records(topic).stream().map(TopicRecord::value).toList();
    }

    List<String> query(String query) throws SQLException {
        return database.inTransaction(sql -> sql.query(query, row -> row.getString(1)));
    }

    void update(String statement, Object... parameters) throws SQLException {
        database.inTransaction(sql -> sql.update(statement, parameters));
    }

    private List<String> read(String topic, int number) {
        TopicPartition partition = new TopicPartition(topic, number);
        Map<String, Object> properties = Map.of(
                "bootstrap.servers",
                kafka.bootstrapServers(),
                "isolation.level",
                "read_committed",
                "fetch.max.wait.ms",
                20);
        List<String> records = new ArrayList<>();
        try (var consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, 0);
            Shop.await(() -> {
                consumer.poll(Duration.ofMillis(20)).forEach(record -> records.add(describe(record)));
                return consumer.position(partition) == kafka.state().endOffset(partition);
            });
        }
        return records;
    }

    private static String describe(ConsumerRecord<String, String> record) {
        List<String> headers = Stream.of(record.headers().toArray())
                .map(header -> header.key() + "=" + Arrays.toString(header.value()))
                .toList();
        return record.key() + "=" + record.value()
                + (record.timestamp() == 1_700_000_000_000L ? " at the given time" : "")
                + (headers.isEmpty() ? "" : " " + headers);
    }

    private static Topic<String, String> topic(String name) {
        return Topic.of(name, Serdes::String, Serdes::String);
    }

    @Override
    public void close() {
        kafka.close();
    }
}
