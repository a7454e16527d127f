package io.github.kafkatxn.contract.producer.pool;

import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.Fault;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionPool;
import io.github.kafkatxn.result.BatchResult;
import io.github.kafkatxn.result.BatchResult.Committed;
import io.github.kafkatxn.result.BatchResult.NotCommitted;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;

/**
 * A pool on a cluster of its own. Each topic has two partitions with three replicas, and the node {@link #LEADER} leads
 * partition 0. After each test, the topics must agree with the result of each call.
 */
@Timeout(300)
@WithKafka(nodes = 3, properties = "transaction.abort.timed.out.transaction.cleanup.interval.ms=1000")
abstract class PoolOnThreeBrokers {
    static final Duration LONG = Duration.ofSeconds(90);
    static final int PRODUCERS = 4;
    static final int LEADER = 2;
    static final String DEBITS = "debits";
    static final String CREDITS = "credits";
    static final String AUDIT = "audit";
    static final List<String> TOPICS = List.of(DEBITS, CREDITS, AUDIT);

    private final Map<String, BatchResult> results = new ConcurrentHashMap<>();
    private final AtomicInteger values = new AtomicInteger();

    ReferenceCluster kafka;
    Admin admin;
    TransactionPool<String, String> pool;

    @BeforeEach
    void createTopics(ReferenceCluster cluster) {
        kafka = cluster;
        admin = Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()));
        Map<Integer, List<Integer>> replicas = Map.of(0, List.of(LEADER, 0, 1), 1, List.of(0, 1, LEADER));
        get(admin.createTopics(TOPICS.stream()
                        .map(topic -> new NewTopic(topic, replicas))
                        .toList())
                .all());
    }

    @AfterEach
    void eachResultIsTrue() {
        kafka.faults().clear();
        admin.close(Duration.ZERO);
        pool.close();
        eventually("each committed record")
                .untilAsserted(() -> assertThat(written()).containsAll(valuesWith(Committed.class)));
        assertThat(written()).doesNotHaveDuplicates().noneMatch(valuesWith(NotCommitted.class)::contains);
    }

    private List<String> written() {
        return TOPICS.stream()
                .flatMap(topic -> kafka.records(topic).stream())
                .map(TopicRecord::value)
                .toList();
    }

    private List<String> valuesWith(Class<? extends BatchResult> result) {
        return results.keySet().stream()
                .filter(value -> result.isInstance(results.get(value)))
                .toList();
    }

    ProducerSettings.Builder defaults() {
        return ProducerSettings.builder()
                .bootstrapServers(kafka.bootstrapServers())
                .transactionalId("pool")
                .closeTimeout(Duration.ofSeconds(4));
    }

    void start(ProducerSettings.Builder settings, int producers) {
        pool = TransactionPool.start(settings.build(), producers, StringSerializer::new, StringSerializer::new);
    }

    /** Returns when each producer but the spare has committed to each of these topics. */
    void startWarm(ProducerSettings.Builder settings, String... topics) {
        start(settings, PRODUCERS);
        for (String topic : topics) {
            FaultRule held = writes(topic).hold();
            List<CompletableFuture<BatchResult>> calls = calls(PRODUCERS, topic, 0);
            held.awaitHits(PRODUCERS);
            held.remove();
            assertCommitted(calls);
        }
    }

    Fault writes(String topic) {
        return kafka.faults().on(ApiKey.PRODUCE).fromClients().topic(topic).everyTime();
    }

    BatchResult call(Duration timeout, String topic, int partition) {
        String value = "call " + values.incrementAndGet();
        BatchResult result = pool.run(timeout, batch -> batch.send(new ProducerRecord<>(topic, partition, "k", value)));
        results.put(value, result);
        return result;
    }

    List<CompletableFuture<BatchResult>> calls(int count, String topic, int partition) {
        return Stream.generate(() -> CompletableFuture.supplyAsync(() -> call(LONG, topic, partition), OWN_THREAD))
                .limit(count)
                .toList();
    }

    static void assertCommitted(List<CompletableFuture<BatchResult>> calls) {
        assertThat(calls).extracting(CompletableFuture::join).hasOnlyElementsOfType(Committed.class);
    }
}
