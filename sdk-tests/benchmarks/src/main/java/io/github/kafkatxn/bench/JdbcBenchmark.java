package io.github.kafkatxn.bench;

import com.zaxxer.hikari.HikariDataSource;
import io.github.kafkatxn.jdbc.Database;
import io.github.kafkatxn.jdbc.JdbcTransform;
import io.github.kafkatxn.postgres.Postgres;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.Topic;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Types;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;

/**
 * Compares one lane that updates a row and sends an output for each record with a loop that only updates the rows. Also
 * measures how much values that violate a constraint slow down one partition.
 */
final class JdbcBenchmark {
    static final List<String> PARTS = List.of("updates", "bad-values");

    private static final int ROWS = 997;

    /** The largest database transaction of the processor. */
    private static final int BATCH = 250;

    private JdbcBenchmark() {}

    static void run(int rounds, List<String> parts) throws Exception {
        try (Postgres postgres = Postgres.start();
                HikariDataSource pool = new HikariDataSource();
                Broker broker = Broker.ofApacheKafka()) {
            pool.setJdbcUrl(postgres.url());
            Database.of(pool).createTables();
            try (Connection connection = pool.getConnection();
                    Statement statement = connection.createStatement()) {
                statement.execute("CREATE TABLE accounts (id BIGINT PRIMARY KEY, balance BIGINT NOT NULL)");
                statement.execute("INSERT INTO accounts SELECT id, 0 FROM generate_series(0, " + ROWS + ") id");
            }
            if (parts.contains("updates")) {
                updates(rounds, broker, pool);
            }
            if (parts.contains("bad-values")) {
                badValues(rounds, broker, pool);
            }
        }
    }

    private static void updates(int rounds, Broker broker, DataSource pool) throws Exception {
        String input = broker.newInput(500_000, 0);
        Copy processor = processor(broker, pool, 0);
        Rounds<Long> results = Rounds.run(
                "updates/s",
                rounds,
                Map.of(
                        "processor", () -> Throughput.ofConsumerGroup(broker, processor, input),
                        "without Kafka", () -> withoutKafka(pool)));
        System.out.printf(Locale.ROOT, "jdbc %.2f%n", results.ratio("processor", "without Kafka", Long::doubleValue));
    }

    private static void badValues(int rounds, Broker broker, DataSource pool) throws Exception {
        Shape shape = Shape.SIMPLE.withPartitions(1, 1);
        String input = broker.newInput(shape, 500_000, 0);
        var window = new Throughput.Window(Duration.ofSeconds(1), Duration.ofSeconds(5));
        Copy someBad = processor(broker, pool, 1);
        Copy noneBad = processor(broker, pool, 0);
        Rounds<Long> results = Rounds.run(
                "records/s of one partition",
                rounds,
                Map.of(
                        "1 % bad", () -> Throughput.ofConsumerGroup(broker, shape, someBad, input, window),
                        "none bad", () -> Throughput.ofConsumerGroup(broker, shape, noneBad, input, window)));
        System.out.printf(
                Locale.ROOT, "jdbc bad-values %.2f%n", results.ratio("1 % bad", "none bad", Long::doubleValue));
    }

    private static Copy processor(Broker broker, DataSource pool, int badPercent) throws Exception {
        String deadLetters = broker.newTopic("dead", 1);
        return (bootstrapServers, group, input, output) -> {
            Topic<byte[], byte[]> outputTopic = ProcessorCopy.bytes(output);
            Processor processor = ExactlyOnceProcessor.builder(bootstrapServers, group)
                    .on(ProcessorCopy.bytes(input), JdbcTransform.of(pool, (connection, record, outputs) -> {
                        update(connection, record.offset(), record.offset() % 100 < badPercent);
                        outputs.send(outputTopic, record.key(), record.value());
                    }))
                    .deadLetterTopic(deadLetters)
                    // Each round applies the same input with a new group.
                    .otherGroups(earlier -> true)
                    .build();
            processor.start();
            return processor::close;
        };
    }

    private static long withoutKafka(DataSource pool) throws SQLException {
        try (Connection connection = pool.getConnection()) {
            connection.setAutoCommit(false);
            long start = System.nanoTime();
            long updates = 0;
            while (System.nanoTime() - start < TimeUnit.SECONDS.toNanos(4)) {
                for (int i = 0; i < BATCH; i++) {
                    update(connection, updates++, false);
                }
                connection.commit();
            }
            return Math.round(updates * 1e9 / (System.nanoTime() - start));
        }
    }

    private static void update(Connection connection, long number, boolean bad) throws SQLException {
        try (PreparedStatement update =
                connection.prepareStatement("UPDATE accounts SET balance = balance + ? WHERE id = ?")) {
            update.setObject(1, bad ? null : 1, Types.BIGINT);
            update.setLong(2, number % ROWS);
            update.executeUpdate();
        }
    }
}
