package io.github.kafkatxn.apache;

import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InterruptException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running Apache Kafka cluster. Each broker runs in its own process and listens on the loopback interface.
 *
 * <pre>{@code
 * try (ApacheKafka kafka = ApacheKafka.builder().brokers(3).start()) {
 *     try (Admin admin = Admin.create(kafka.adminConfig())) {
 *         admin.createTopics(List.of(new NewTopic("orders", 1, (short) 3))).all().get();
 *     }
 *     kafka.kill(kafka.leader("orders", 0));
 * }
 * }</pre>
 *
 * <p>The brokers do not create topics automatically.
 *
 * <p><b>Processes.</b> {@link #close()} ends the brokers. If the test does not call it, the brokers end when this JVM
 * exits, even when this JVM is killed.
 *
 * <p><b>Files.</b> Data and logs are in {@code target/apache-kafka/} below the working directory, or in the temporary
 * folder if there is no {@code target}. {@code close()} and the exit of this JVM delete them; a killed JVM leaves them.
 * They are kept after {@link #keepLogs()}, with the system property {@code kafkatxn.keepLogs}, when the cluster fails
 * to start, and after any JUnit test in this JVM has failed.
 *
 * <p><b>Threads.</b> All methods are thread-safe. Every wait has a timeout. An interrupt ends the wait with
 * {@link InterruptException} and leaves the interrupt flag set.
 *
 * <p><b>Exceptions.</b> A method with a broker id throws {@link IllegalArgumentException} if the cluster has no such
 * broker, and {@link IllegalStateException} if the broker is in the wrong state, for example not running.
 */
public final class ApacheKafka implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(ApacheKafka.class);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(60);

    private final ApacheKafkaSettings settings;
    private final Nodes nodes;
    private final SaslUsers login;

    private ApacheKafka(ApacheKafkaSettings settings, Nodes nodes) {
        this.settings = settings;
        this.nodes = nodes;
        this.login = new SaslUsers(settings.users());
    }

    /**
     * Returns a builder with the default settings. Some broker properties have smaller values than in Kafka, so that
     * tests run faster. For example, {@code group.min.session.timeout.ms} is 100 instead of 6000.
     */
    public static ApacheKafkaSettings.Builder builder() {
        return new ApacheKafkaSettings.Builder();
    }

    /** Starts one broker with the default settings. */
    public static ApacheKafka start() {
        return builder().start();
    }

    /**
     * Starts a cluster. Returns when all brokers have joined it and the transaction and group coordinators answer. This
     * takes some seconds, at most {@link ApacheKafkaSettings.Builder#startTimeout}.
     *
     * @throws IllegalStateException if the jars are missing or a broker does not start; the message contains the end of
     *     its log
     */
    public static ApacheKafka start(ApacheKafkaSettings settings) {
        TimeLimit deadline = TimeLimit.after(settings.startTimeout());
        BrokerJars jars = BrokerJars.find(settings.libs());
        ApacheKafka kafka = new ApacheKafka(settings, new Launcher(settings, jars, FreePorts::pick).launch(deadline));
        kafka.awaitCoordinators(deadline);
        double seconds = deadline.elapsed().toMillis() / 1e3;
        log.info(
                "Started Apache Kafka {}: {} broker(s), transaction.version {}, bootstrap.servers {}, in {} s",
                jars.version(),
                settings.brokers(),
                settings.transactionVersion(),
                kafka.bootstrapServers(),
                seconds);
        return kafka;
    }

    /**
     * Returns the single-broker cluster that all tests of this JVM share. There is one cluster for each transaction
     * version. The first call starts it, and it ends with the JVM. If a test has closed it, the next call starts a new
     * one. It uses {@link ApacheKafkaSettings.Builder#quickStart()}. A test that kills, stops or pauses brokers should
     * start its own cluster.
     *
     * @param transactionVersion 0 to 2
     * @throws IllegalStateException like {@link #start(ApacheKafkaSettings)}
     */
    public static ApacheKafka shared(int transactionVersion) {
        return SharedKafka.get(transactionVersion);
    }

    /** Returns {@code host:port} of all brokers, separated by commas. A restart does not change it. */
    public String bootstrapServers() {
        return nodes.bootstrapServers(_ -> true);
    }

    /** Returns the ids of all brokers, running or not: 1 to n. */
    public List<Integer> brokerIds() {
        return nodes.brokers().stream().map(node -> node.address().id()).toList();
    }

    /**
     * Returns the configuration of a client that may do everything. With authorization, the client authenticates as the
     * super user.
     */
    public Map<String, Object> adminConfig() {
        return settings.authorization() ? clientConfig(SaslUsers.SUPER_USER) : connection(bootstrapServers());
    }

    /**
     * Returns the configuration of a client that authenticates as a user of the settings.
     *
     * @throws IllegalStateException without {@link ApacheKafkaSettings.Builder#authorization()}
     * @throws IllegalArgumentException if the settings have no such user
     */
    public Map<String, Object> clientConfig(String user) {
        if (!settings.authorization()) {
            throw new IllegalStateException("clientConfig(user) needs authorization() in the settings");
        }
        Map<String, Object> config = new HashMap<>(login.clientConfig(user));
        config.putAll(connection(bootstrapServers()));
        return config;
    }

    /**
     * Returns the proxy between clients and brokers.
     *
     * @throws IllegalStateException without {@link ApacheKafkaSettings.Builder#relayed()}
     */
    public Relay relay() {
        requireRelayed();
        return nodes.relay();
    }

    /**
     * Returns the configuration of a client that connects through the {@link #relay()}.
     *
     * @throws IllegalStateException without {@link ApacheKafkaSettings.Builder#relayed()}
     */
    public Map<String, Object> relayedConfig() {
        requireRelayed();
        return connection(nodes.relayedServers());
    }

    /**
     * Kills the broker (SIGKILL), also a paused one, and waits for its process to end. This takes some milliseconds.
     *
     * <p>A producer's commit returns before the coordinator has written the commit markers. If the test kills or stops
     * the leader of a partition in between, and no other broker takes over, the transaction can stay open in that
     * partition for ever: the coordinator of Kafka 4.4.0 treats a partition without a leader as deleted and skips its
     * marker (KAFKA-20734). To avoid this, read the records with {@code read_committed} before the kill.
     */
    public void kill(int id) {
        nodes.broker(id).kill();
        log.info("Killed broker {}", id);
    }

    /**
     * Shuts the broker down (SIGTERM) and waits for its process to end. The broker first hands its partitions over to
     * other brokers. This usually takes less than a second.
     *
     * @throws IllegalStateException if the broker was still running after 60 seconds; it has then been killed
     */
    public void stop(int id) {
        nodes.broker(id).stop(STOP_TIMEOUT);
        log.info("Stopped broker {}", id);
    }

    /**
     * Starts the broker again, with the same port and data, and waits until it has joined the cluster. A running broker
     * is stopped first. After a kill this takes some seconds longer: the controller accepts the id only when the
     * session of the killed process has expired.
     *
     * @throws IllegalStateException if the broker does not start within the start timeout; the message contains the end
     *     of its log
     */
    public void restart(int id) {
        NodeProcess broker = nodes.broker(id);
        if (broker.isAlive()) {
            stop(id);
        }
        TimeLimit deadline = TimeLimit.after(settings.startTimeout());
        broker.launch();
        Startup.await(List.of(broker), deadline);
        log.info("Restarted broker {} in {} s", id, deadline.elapsed().toMillis() / 1e3);
    }

    /**
     * Suspends the broker's process (SIGSTOP). Connections stay open, but the broker answers no request. After the
     * broker session timeout the controller fences the broker. Needs a POSIX shell.
     */
    public void pause(int id) {
        nodes.broker(id).pause();
        log.info("Paused broker {}", id);
    }

    /** Resumes a paused broker (SIGCONT). */
    public void resume(int id) {
        nodes.broker(id).resume();
        log.info("Resumed broker {}", id);
    }

    /**
     * Asks the cluster for the leader of a partition; waits at most 60 seconds. Returns -1 if the partition has no
     * leader.
     *
     * @throws org.apache.kafka.common.errors.UnknownTopicOrPartitionException if there is no such topic
     * @throws IllegalArgumentException if the topic has no such partition
     */
    public int leader(String topic, int partition) {
        return lookup().leader(topic, partition);
    }

    /**
     * Returns the broker that coordinates the transactions of this id, or -1 if there is none. Waits at most 60
     * seconds.
     */
    public int transactionCoordinator(String transactionalId) {
        return lookup().transactionCoordinator(transactionalId);
    }

    /** Returns the broker that coordinates this group, or -1 if there is none. Waits at most 60 seconds. */
    public int groupCoordinator(String groupId) {
        return lookup().groupCoordinator(groupId);
    }

    /** Returns the log file of the broker. After a restart, the broker appends to the same file. */
    public Path log(int id) {
        return nodes.broker(id).log().file();
    }

    /** Makes {@link #close()} keep the files of this cluster, for example after a failed test. */
    public void keepLogs() {
        nodes.work().keep();
    }

    /** Whether {@link #close()} has not been called yet. The brokers may be stopped. */
    public boolean isOpen() {
        return nodes.isOpen();
    }

    /**
     * Kills all brokers, also paused ones, and deletes their files unless they are to be kept. This usually takes less
     * than a second, and at most 30 seconds for each broker. It also works in an interrupted thread. A second call does
     * nothing.
     */
    @Override
    public void close() {
        nodes.close();
    }

    long pid(int id) {
        return nodes.broker(id).pid();
    }

    private void requireRelayed() {
        if (!settings.relayed()) {
            throw new IllegalStateException("relay() and relayedConfig() need relayed() in the settings");
        }
    }

    /** Closes the cluster if the coordinators do not answer in time. */
    private void awaitCoordinators(TimeLimit deadline) {
        boolean answered = false;
        try {
            new LeaderLookup(adminConfig(), deadline.remaining())
                    .createCoordinatorTopics(settings.coordinatesTransactions());
            answered = true;
        } catch (InterruptException e) {
            throw e;
        } catch (KafkaException e) {
            throw new IllegalStateException(
                    "the brokers have started, but their coordinators did not answer within the start timeout "
                            + deadline.timeout() + "; logs: " + nodes.work().path(),
                    e);
        } finally {
            if (!answered) {
                keepLogs();
                close();
            }
        }
    }

    private LeaderLookup lookup() {
        String running = nodes.bootstrapServers(NodeProcess::canRespond);
        if (running.isEmpty()) {
            throw new IllegalStateException("no broker is running");
        }
        Map<String, Object> config = new HashMap<>(adminConfig());
        config.putAll(connection(running));
        return new LeaderLookup(config, LOOKUP_TIMEOUT);
    }

    private Map<String, Object> connection(String bootstrapServers) {
        Map<String, Object> config = new HashMap<>(settings.clientProperties());
        config.put("bootstrap.servers", bootstrapServers);
        return config;
    }
}
