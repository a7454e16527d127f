package io.github.kafkatxn.jdbc;

import static io.github.kafkatxn.contract.support.ClusterProbe.helperConfig;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Outputs;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.Awaitility;

/** The topics and tables of one test. The application inserts each order into a table, and sends it as a payment. */
final class Shop implements AutoCloseable {
    static final Duration TIMEOUT = Duration.ofSeconds(90);

    final String name = "shop" + Long.toHexString(ThreadLocalRandom.current().nextLong());
    final Topic<String, String> orders = topic("orders");
    final Topic<String, String> payments = topic("payments");
    final Topic<String, String> deadLetters = topic("dead");
    final TopicPartition firstPartition = new TopicPartition(orders.name(), 0);
    final HikariDataSource pool = new HikariDataSource();
    final Database database = database(pool);
    final Admin admin;

    private final String servers;
    private final Deque<Runnable> toClose = new ArrayDeque<>();

    Shop(String servers, String url) throws Exception {
        this.servers = servers;
        admin = Admin.create(helperConfig(Map.of("bootstrap.servers", servers)));
        pool.setJdbcUrl(url);
        pool.setMinimumIdle(0);
        database.createTables();
        execute("CREATE TABLE #applied (id VARCHAR(50))");
        create(orders, 2, Map.of());
        create(payments, 1, Map.of());
        create(deadLetters, 1, Map.of());
    }

    Topic<String, String> topic(String suffix) {
        return Topic.of(name + "-" + suffix, Serdes::String, Serdes::String);
    }

    Database database(DataSource dataSource) {
        return Database.of(dataSource).withTablePrefix(name + "_");
    }

    void create(Topic<?, ?> topic, int partitions, Map<String, String> configs) throws Exception {
        admin.createTopics(
                        Set.of(new NewTopic(topic.name(), Optional.of(partitions), Optional.empty()).configs(configs)))
                .all()
                .get();
        await(() -> admin.listTopics().names().get().contains(topic.name()));
    }

    /** Fails after its change of the database if the order begins with "bad". */
    void pay(Connection connection, ConsumerRecord<String, String> order, Outputs outputs) throws SQLException {
        execute(connection, "INSERT INTO #applied VALUES ('" + order.value() + "')");
        outputs.send(payments, order.key(), order.value());
        if (order.value().startsWith("bad")) {
            throw new RejectedRecordException("a bad order");
        }
    }

    ProcessorBuilder<ExactlyOnceProcessor> processor(Database target, JdbcTransform.Handler<String, String> handler) {
        return processor(JdbcTransform.of(target, handler));
    }

    ProcessorBuilder<ExactlyOnceProcessor> processor(JdbcTransform<String, String> transform) {
        return processor(name, transform);
    }

    ProcessorBuilder<ExactlyOnceProcessor> processor(String group, JdbcTransform<String, String> transform) {
        return ExactlyOnceProcessor.builder(servers, group)
                .on(orders, transform)
                .consumerProperty("fetch.max.wait.ms", 20)
                .consumerProperty("heartbeat.interval.ms", 100)
                .deadLetterTopic(deadLetters.name());
    }

    Processor start(JdbcTransform.Handler<String, String> handler) {
        return start(processor(database, handler));
    }

    Processor start(ProcessorBuilder<?> builder) {
        Processor processor = builder.build();
        toClose.push(processor::close);
        processor.start();
        return processor;
    }

    Outbox outbox(Database target) {
        return outbox(target, builder -> builder);
    }

    Outbox outbox(Database target, UnaryOperator<Outbox.Builder> settings) {
        Outbox outbox = settings.apply(Outbox.builder(target, servers, name).takeoverAfter(Duration.ofSeconds(3)))
                .start();
        toClose.push(outbox::close);
        return outbox;
    }

    /** Sends payments in one database transaction. */
    void send(Outbox outbox, List<String> values) throws SQLException {
        send(outbox, payments, values, values);
    }

    /** Sends the values in one transaction. The values in {@code keyed} are also their keys; the others have none. */
    void send(Outbox outbox, Topic<String, String> topic, List<String> values, List<String> keyed) throws SQLException {
        try (Connection connection = pool.getConnection()) {
            connection.setAutoCommit(false);
            for (String value : values) {
                outbox.send(connection, topic, keyed.contains(value) ? value : null, value);
            }
            connection.commit();
        }
    }

    void order(String... values) {
        order(0, List.of(values));
    }

    void order(int partition, List<String> values) {
        write(orders, partition, values);
    }

    /** Writes in a transaction, so that its marker leaves a gap in the offsets. */
    @SuppressWarnings("FutureReturnValueIgnored") // The commit returns the failure.
    void write(Topic<String, String> topic, int partition, List<String> values) {
        var settings = ProducerSettings.builder()
                .properties(helperConfig(Map.of("bootstrap.servers", servers)))
                .transactionalId(name + "-orders")
                .build();
        try (var producer = TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new)) {
            var transaction = producer.init().orElseThrow().beginTransaction().orElseThrow();
            values.forEach(value -> transaction.send(new ProducerRecord<>(topic.name(), partition, value, value)));
            transaction.commit().orElseThrow();
        }
    }

    /** {@return the committed records up to the one with this value, and all others that are visible by then} */
    List<ConsumerRecord<String, String>> recordsUntil(Topic<String, String> topic, String last) {
        Map<String, Object> properties = helperConfig(Map.of(
                "bootstrap.servers",
                servers,
                "isolation.level",
                "read_committed",
                "auto.offset.reset",
                "earliest",
                "fetch.max.wait.ms",
                20));
        try (var consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer())) {
            TopicPartition partition = new TopicPartition(topic.name(), 0);
            consumer.assign(Set.of(partition));
            List<ConsumerRecord<String, String>> records = new ArrayList<>();
            await(() -> {
                consumer.poll(Duration.ofMillis(20)).forEach(records::add);
                return records.stream().anyMatch(record -> last.equals(record.value()))
                        && consumer.currentLag(partition).orElse(1) == 0;
            });
            return records;
        }
    }

    List<String> valuesUntil(Topic<String, String> topic, String last) {
        return recordsUntil(topic, last).stream().map(ConsumerRecord::value).toList();
    }

    /** Checks that Kafka and the database have exactly these orders. */
    void assertPaid(String... values) throws SQLException {
        assertThat(valuesUntil(payments, values[values.length - 1])).containsExactly(values);
        assertThat(applied()).containsExactlyInAnyOrder(values);
    }

    List<String> applied() throws SQLException {
        return query("SELECT id FROM #applied");
    }

    void awaitEmpty(String table) {
        await(() -> query("SELECT 1 FROM #" + table).isEmpty());
    }

    List<String> query(String sql) throws SQLException {
        return database.inTransaction(statements -> statements.query(sql, row -> row.getString(1)));
    }

    void execute(String sql) throws SQLException {
        database.inTransaction(statements -> statements.update(sql));
    }

    void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql.replace("#", name + "_"));
        }
    }

    /** Runs the command of a message exactly as it is printed. */
    void paste(String command) throws SQLException {
        try (Connection connection = pool.getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute(command);
        }
    }

    void resetOffset(long offset) throws Exception {
        resetOffsets(name, Map.of(firstPartition, offset));
    }

    void resetOffsets(String group, Map<TopicPartition, Long> offsets) throws Exception {
        Map<TopicPartition, OffsetAndMetadata> committed = new HashMap<>();
        offsets.forEach((partition, offset) -> committed.put(partition, new OffsetAndMetadata(offset)));
        admin.alterConsumerGroupOffsets(group, committed).all().get();
    }

    /** Commits an offset while the group has members, which an admin client cannot do. */
    @SuppressWarnings("removal") // Only this constructor gives the metadata of a group without a member.
    void commitInTransaction(TopicPartition partition, long offset) {
        Map<String, Object> config =
                helperConfig(Map.of("bootstrap.servers", servers, "transactional.id", name + "-other"));
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.sendOffsetsToTransaction(
                    Map.of(partition, new OffsetAndMetadata(offset)), new ConsumerGroupMetadata(name));
            producer.commitTransaction();
        }
    }

    static List<String> numbered(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(number -> prefix + number).toList();
    }

    static String stopMessage(Processor processor) throws InterruptedException {
        StopReason reason = processor.awaitStop(TIMEOUT).orElseThrow();
        assertThat(reason.kind()).as(reason.message()).isEqualTo(StopReason.Kind.CONFIGURATION);
        return reason.message();
    }

    static void await(Callable<Boolean> condition) {
        Awaitility.await()
                .pollInSameThread()
                .dontCatchUncaughtExceptions()
                .pollInterval(Duration.ofMillis(10))
                .atMost(TIMEOUT)
                .until(condition);
    }

    @Override
    public void close() {
        toClose.forEach(Runnable::run);
        admin.close();
        pool.close();
    }
}
