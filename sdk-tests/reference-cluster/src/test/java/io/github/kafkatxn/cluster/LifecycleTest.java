package io.github.kafkatxn.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Nodes stop and restart, leaders move, and a closed cluster releases everything. */
@Timeout(120)
class LifecycleTest {
    private static final int NODES = 3;

    private final Set<Thread> before = clusterThreads();

    @Test
    void closedClusterLeavesNoThreadAndNoSocket() {
        ReferenceCluster cluster = start();
        List<Integer> ports = ports(cluster);
        cluster.stopNode(1);
        cluster.startNode(1);
        cluster.pauseNode(2);
        assertThat(startedThreads()).hasSize(NODES + 1);

        cluster.close();
        cluster.close();

        assertThat(startedThreads()).isEmpty();
        assertThat(ports).hasSize(NODES).noneMatch(LifecycleTest::isOpen);
        assertThatThrownBy(() -> cluster.startNode(0)).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void anInterruptedThreadCanCloseTheCluster() {
        ReferenceCluster cluster = start();
        Thread.currentThread().interrupt();

        cluster.close();

        assertThat(Thread.interrupted()).isTrue();
        assertThat(startedThreads()).isEmpty();
    }

    @Test
    void aNodeCanBeResumedWhileAnotherThreadWaitsForIt() throws Exception {
        try (ReferenceCluster cluster = start()) {
            cluster.createTopics("orders:1");
            int leader = cluster.leader(new TopicPartition("orders", 0));
            cluster.pauseNode(leader);
            FutureTask<List<TopicRecord>> read = new FutureTask<>(() -> cluster.records("orders"));
            Thread reader = new Thread(read);
            reader.start();
            await().until(() -> Stream.of(reader.getStackTrace())
                    .anyMatch(frame -> frame.getMethodName().equals("inspect")));

            cluster.resumeNode(leader);

            assertThat(read.get()).isEmpty();
        }
    }

    @Test
    void aNodeThatWasPausedTwiceCanBeResumed() {
        try (ReferenceCluster cluster = start()) {
            cluster.createTopics("orders:1");
            int leader = cluster.leader(new TopicPartition("orders", 0));
            cluster.pauseNode(leader);
            cluster.pauseNode(leader);

            cluster.resumeNode(leader);

            assertThat(cluster.records("orders")).isEmpty();
        }
    }

    @Test
    void restartedNodeKeepsItsPortAndItsLogs() throws Exception {
        try (ReferenceCluster cluster = start();
                Admin admin = Admin.create(Map.of("bootstrap.servers", cluster.bootstrapServers()))) {
            List<Integer> ports = ports(cluster);
            create(admin, "orders", 1);
            TopicPartition partition = new TopicPartition("orders", 0);
            int leader = cluster.leader(partition);
            send(cluster, "orders", "first");

            cluster.stopNode(leader);

            assertThat(isOpen(ports.get(leader))).isFalse();
            assertThat(cluster.leader(partition)).isEqualTo(-1);
            assertThatThrownBy(() -> cluster.stopNode(leader)).isInstanceOf(IllegalStateException.class);
            cluster.startNode(leader);
            assertThatThrownBy(() -> cluster.startNode(leader)).isInstanceOf(IllegalStateException.class);
            assertThat(ports(cluster)).isEqualTo(ports);
            assertThat(cluster.leader(partition)).isEqualTo(leader);
            assertThat(send(cluster, "orders", "second")).isEqualTo(1);
        }
    }

    @Test
    void leadersAndCoordinatorsMove() throws Exception {
        try (ReferenceCluster cluster = start();
                Admin admin = Admin.create(Map.of("bootstrap.servers", cluster.bootstrapServers()))) {
            create(admin, "orders", 1);
            commit(cluster, "orders", "job");
            int next = (cluster.leader(cluster.transactionPartition("job")) + 1) % NODES;

            cluster.moveTransactionCoordinator("job", next);
            cluster.moveLeader(new TopicPartition("orders", 0), next);

            commit(cluster, "orders", "job");
            assertThat(cluster.leader(cluster.transactionPartition("job"))).isEqualTo(next);
            assertThatThrownBy(() -> cluster.moveLeader(new TopicPartition("orders", 7), next))
                    .isInstanceOf(IllegalArgumentException.class);
            assertThatThrownBy(() -> cluster.moveLeader(new TopicPartition("orders", 0), NODES))
                    .isInstanceOf(IllegalArgumentException.class);
        }
    }

    @Test
    void theCoordinatorsOfIdsWithASuffixMoveToo() throws Exception {
        try (ReferenceCluster cluster = start()) {
            cluster.createTopics("orders");
            commit(cluster, "orders", "job/a/0");
            TopicPartition partition = cluster.transactionPartition("job/a/0");
            int next = (cluster.leader(partition) + 1) % NODES;

            cluster.moveTransactionCoordinator("job", next);

            assertThat(cluster.leader(partition)).isEqualTo(next);
        }
    }

    /** Leader and transaction coordinator are on different nodes, so the marker needs the link between them. */
    @Test
    void markersWaitUntilTheLinkBetweenTheNodesIsJoined() throws Exception {
        try (ReferenceCluster cluster = start();
                Admin admin = Admin.create(Map.of("bootstrap.servers", cluster.bootstrapServers()))) {
            create(admin, "orders", 1);
            commit(cluster, "orders", "job");
            int leader = cluster.leader(new TopicPartition("orders", 0));
            int coordinator = (leader + 1) % NODES;
            cluster.moveTransactionCoordinator("job", coordinator);
            try (KafkaProducer<String, String> producer = producer(cluster, Map.of("transactional.id", "job"))) {
                producer.initTransactions();
                producer.beginTransaction();
                producer.send(new ProducerRecord<>("orders", "b")).get(60, TimeUnit.SECONDS);
                cluster.disconnectNodes(leader, coordinator);
                producer.commitTransaction();
                assertThat(abortable(admin)).isEqualTo(1);

                cluster.reconnectNodes(leader, coordinator);

                // The next transaction starts only when the previous one is complete.
                producer.beginTransaction();
                producer.send(new ProducerRecord<>("orders", "c")).get(60, TimeUnit.SECONDS);
                producer.commitTransaction();
            }
        }
    }

    private static long abortable(Admin admin) throws Exception {
        return admin
                .describeProducers(List.of(new TopicPartition("orders", 0)))
                .all()
                .get(60, TimeUnit.SECONDS)
                .values()
                .stream()
                .flatMap(state -> state.activeProducers().stream())
                .filter(producer -> producer.currentTransactionStartOffset().isPresent())
                .count();
    }

    private static ReferenceCluster start() {
        return ReferenceCluster.start(ClusterSettings.builder().nodes(NODES).build());
    }

    private static void create(Admin admin, String topic, int partitions) throws Exception {
        admin.createTopics(List.of(new NewTopic(topic, partitions, (short) 1)))
                .all()
                .get(60, TimeUnit.SECONDS);
    }

    private static long send(ReferenceCluster cluster, String topic, String value) throws Exception {
        try (KafkaProducer<String, String> producer = producer(cluster, Map.of())) {
            return producer.send(new ProducerRecord<>(topic, value))
                    .get(60, TimeUnit.SECONDS)
                    .offset();
        }
    }

    private static void commit(ReferenceCluster cluster, String topic, String id) {
        try (KafkaProducer<String, String> producer = producer(cluster, Map.of("transactional.id", id))) {
            producer.initTransactions();
            producer.beginTransaction();
            var _ = producer.send(new ProducerRecord<>(topic, "value"));
            producer.commitTransaction();
        }
    }

    private static KafkaProducer<String, String> producer(ReferenceCluster cluster, Map<String, Object> more) {
        Map<String, Object> config = new HashMap<>(more);
        config.put("bootstrap.servers", cluster.bootstrapServers());
        return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }

    private static List<Integer> ports(ReferenceCluster cluster) {
        return Arrays.stream(cluster.bootstrapServers().split(","))
                .map(address -> Integer.valueOf(address.substring(address.indexOf(':') + 1)))
                .toList();
    }

    private static boolean isOpen(int port) {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            return socket.isConnected();
        } catch (IOException e) {
            return false;
        }
    }

    private Set<Thread> startedThreads() {
        Set<Thread> threads = clusterThreads();
        threads.removeAll(before);
        return threads;
    }

    private static Set<Thread> clusterThreads() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().startsWith("reference-cluster-"))
                .collect(Collectors.toSet());
    }
}
