package io.github.kafkatxn.bank;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.jdbc.Database;
import io.github.kafkatxn.jdbc.Outbox;
import io.github.kafkatxn.postgres.Postgres;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.jspecify.annotations.Nullable;

/** Runs two instances of {@link Bank} while processes, a broker and the database fail. Then it counts the money. */
public final class BankDemo {
    private static final String USAGE = """
            Runs two instances of the bank while processes, a broker and the database fail. Then counts the money.
            Arguments: [JDBC_URL]
            Without a URL the demo starts PostgreSQL, and lets it crash once. With the URL of your own PostgreSQL, such as
            jdbc:postgresql://localhost/test?user=me, it creates a schema there and drops it at the end.
            """;
    private static final int ACCOUNTS = 1_000;
    private static final int TRANSFERS_PER_STEP = 300;
    private static final Duration STEP_TIMEOUT = Duration.ofMinutes(2);
    static final Path LOG = Path.of("target", "bank-instances.log").toAbsolutePath();

    private final ReferenceCluster kafka;
    private final String url;
    private final DataSource dataSource;
    private final Outbox outbox;
    private final SplittableRandom random;
    private final Map<String, Transfer> accepted = new HashMap<>();
    private final List<Process> instances = new CopyOnWriteArrayList<>();

    private BankDemo(ReferenceCluster kafka, String url, DataSource dataSource, Outbox outbox) {
        this.kafka = kafka;
        this.url = url;
        this.dataSource = dataSource;
        this.outbox = outbox;
        long seed = System.nanoTime();
        this.random = new SplittableRandom(seed);
        System.out.println("seed of the transfers: " + seed + "; log of the instances: " + LOG);
    }

    /** The exit status is 0 if the money is right, 1 if not, and 2 if an argument is wrong. */
    public static void main(String[] args) throws Exception {
        if (args.length > 1 || (args.length == 1 && !args[0].startsWith("jdbc:postgresql:"))) {
            System.out.print(USAGE);
            System.exit(args[0].equals("--help") ? 0 : 2);
        }
        Audit audit = args.length == 1 ? run(args[0], null) : run();
        System.out.println(audit);
        System.exit(audit.lost() == 0 && audit.duplicated() == 0 ? 0 : 1);
    }

    static Audit run() throws Exception {
        System.out.println("starting PostgreSQL");
        try (Postgres postgres = Postgres.start()) {
            return run(postgres.url(), postgres);
        }
    }

    private static Audit run(String server, @Nullable Postgres postgres) throws Exception {
        // The demo causes faults on purpose, so its own warnings are expected.
        System.setProperty("log.level", "ERROR");
        String schema = "bank_" + System.currentTimeMillis();
        String url = server + (server.contains("?") ? "&" : "?") + "currentSchema=" + schema;
        execute(
                url,
                "CREATE SCHEMA " + schema + "; CREATE TABLE requests (id TEXT PRIMARY KEY);"
                        + " CREATE TABLE accounts (id INTEGER PRIMARY KEY, cents BIGINT NOT NULL);"
                        + " INSERT INTO accounts SELECT id, 0 FROM generate_series(0, " + (ACCOUNTS - 1) + ") id");
        execute(url, BookedIds.TABLE);
        try (var kafka = ReferenceCluster.start(
                        ClusterSettings.builder().nodes(3).build());
                var dataSource = Bank.connect(url)) {
            createTopics(kafka);
            Database.of(dataSource).createTables();
            try (Outbox outbox = Bank.outbox(kafka.bootstrapServers(), dataSource)) {
                return new BankDemo(kafka, url, dataSource, outbox).runWithFaults(postgres);
            }
        } finally {
            execute(url, "DROP SCHEMA " + schema + " CASCADE");
        }
    }

    private Audit runWithFaults(@Nullable Postgres postgres) throws Exception {
        Files.createDirectories(LOG.getParent());
        Files.deleteIfExists(LOG);
        Runnable killAll = () -> instances.forEach(Process::destroyForcibly);
        Runtime.getRuntime().addShutdownHook(new Thread(killAll));
        try {
            Process first = startInstance();
            Process second = startInstance();
            step("started two instances; 10 % of the transfers are sent twice, and 1 % name an unknown account");
            instances.remove(first);
            first.destroyForcibly();
            startInstance();
            step("killed an instance (SIGKILL), and started another one");
            signal("STOP", second);
            step("paused an instance (SIGSTOP), until the other one has taken over");
            signal("CONT", second);
            int broker = kafka.leader(kafka.groupPartition("bank"));
            kafka.stopNode(broker);
            step("resumed the instance, and stopped the broker that coordinates the group");
            kafka.startNode(broker);
            if (postgres != null) {
                postgres.crash();
                postgres.restart();
                step("let PostgreSQL crash, and started it again");
            }
            awaitResults();
            kafka.awaitLagZero("bank", STEP_TIMEOUT, "transfers");
            System.out.println("the topic has " + kafka.records("transfers").size() + " records for " + accepted.size()
                    + " transfers");
            for (Process instance : instances) {
                instance.destroy();
                instance.waitFor(1, TimeUnit.MINUTES);
            }
            return audit();
        } finally {
            killAll.run();
        }
    }

    /** Waits until the bank works again. Ends while transfers are on their way, so that the next fault hits them. */
    private void step(String fault) throws InterruptedException {
        System.out.println(fault);
        acceptTransfers();
        awaitResults();
        System.out.println("  " + accepted.size() + " transfers are booked or rejected");
        acceptTransfers();
    }

    private void acceptTransfers() throws InterruptedException {
        for (int i = 0; i < TRANSFERS_PER_STEP; i++) {
            String id = "transfer-" + accepted.size();
            Transfer transfer = new Transfer(
                    random.nextInt(ACCOUNTS),
                    i % 100 == 50 ? ACCOUNTS : random.nextInt(ACCOUNTS),
                    random.nextLong(1, 100_000));
            accepted.put(id, transfer);
            boolean twice = i % 10 == 5;
            await("the database accepts " + id, () -> {
                try {
                    Bank.accept(dataSource, outbox, id, transfer);
                    if (twice) {
                        sendAgain(id, transfer);
                    }
                    return true;
                } catch (SQLException e) {
                    System.out.println("  repeating the request for " + id + ": " + e.getMessage());
                    return false;
                }
            });
        }
    }

    /** Writes a second record to the topic, as an outbox does after a restore from a backup. */
    private void sendAgain(String id, Transfer transfer) throws SQLException {
        try (var connection = dataSource.getConnection()) {
            connection.setAutoCommit(false);
            outbox.send(connection, Bank.TRANSFERS, id, transfer);
            connection.commit();
        }
    }

    private void awaitResults() throws InterruptedException {
        await(
                "each transfer has a receipt or a dead letter",
                () -> Stream.of("receipts", "transfers-dead")
                                .flatMap(topic -> kafka.records(topic).stream())
                                .map(TopicRecord::key)
                                .distinct()
                                .count()
                        == accepted.size());
    }

    private void await(String what, BooleanSupplier condition) throws InterruptedException {
        long start = System.nanoTime();
        while (!condition.getAsBoolean()) {
            for (Process instance : instances) {
                if (instance.waitFor(50, TimeUnit.MILLISECONDS)) {
                    throw new IllegalStateException("an instance has stopped; see " + LOG);
                }
            }
            if (System.nanoTime() - start > STEP_TIMEOUT.toNanos()) {
                throw new IllegalStateException(
                        "this did not happen within " + STEP_TIMEOUT.toSeconds() + " s: " + what + "; see " + LOG);
            }
        }
    }

    private Audit audit() throws SQLException {
        Map<Integer, Long> balances = new HashMap<>();
        try (var connection = DriverManager.getConnection(url);
                var statement = connection.createStatement();
                var rows = statement.executeQuery("SELECT id, cents FROM accounts")) {
            while (rows.next()) {
                balances.put(rows.getInt(1), rows.getLong(2));
            }
        }
        var receipts = kafka.records("receipts").stream()
                .map(receipt -> Map.entry(
                        String.valueOf(receipt.key()),
                        Transfer.parse(String.valueOf(receipt.value())).cents()))
                .toList();
        return Audit.of(accepted, receipts, balances);
    }

    private Process startInstance() throws IOException {
        Process instance = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx256m",
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Bank.class.getName(),
                        kafka.bootstrapServers(),
                        url)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(LOG.toFile()))
                .start();
        instances.add(instance);
        return instance;
    }

    private static void signal(String name, Process process) throws IOException, InterruptedException {
        if (new ProcessBuilder("sh", "-c", "kill -" + name + " " + process.pid())
                        .start()
                        .waitFor()
                != 0) {
            throw new IOException("could not send SIG" + name + " to an instance; see " + LOG);
        }
    }

    private static void createTopics(ReferenceCluster kafka) throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()))) {
            short replicas = 3;
            admin.createTopics(List.of(
                            new NewTopic("transfers", 4, replicas),
                            new NewTopic("receipts", 4, replicas),
                            new NewTopic("transfers-dead", 1, replicas),
                            new NewTopic("bank-outbox", 1, replicas).configs(Map.of("cleanup.policy", "compact"))))
                    .all()
                    .get();
        }
    }

    private static void execute(String url, String sql) throws SQLException {
        try (var connection = DriverManager.getConnection(url);
                var statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }
}
