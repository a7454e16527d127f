package io.github.kafkatxn.contract.failure;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.OWN;
import static io.github.kafkatxn.contract.support.ReferenceClusterTarget.threeNodes;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.ClusterProbe;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.contract.support.ReferenceClusterTarget;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorListener;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.result.TxnError;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Failures of brokers must not stop the processor, create dead letters, or delay other partitions. */
@Tag("exhaustive")
@OnCluster(OWN)
class ClusterOutageTest extends ProcessorFixture {
    @AutoClose
    final ReferenceClusterTarget target = new ReferenceClusterTarget(
            ReferenceCluster.start(threeNodes()
                    .transactionVersion(2)
                    .nodeProperty("auto.create.topics.enable", false)
                    .nodeProperty("transaction.max.timeout.ms", 15_000)
                    .nodeProperty("group.consumer.session.timeout.ms", 10_000)
                    .build()),
            2,
            false);

    /** For slow brokers, the processor doubles its transaction timeout of 10 s. These brokers allow only 15 s. */
    @Test
    void aSlowBrokerWithALowMaximumTransactionTimeoutDoesNotStopTheProcessor() throws InterruptedException {
        Topics topics = topics(1);
        feed(topics, 0, 5);
        CountDownLatch repeated = new CountDownLatch(1);
        ProcessorListener listener = new ProcessorListener() {
            @Override
            public void onTransactionRetry(int lane, TxnError error, int records) {
                repeated.countDown();
            }
        };
        FaultRule slow = target.cluster()
                .faults()
                .on(ApiKey.PRODUCE)
                .topic(topics.out())
                .everyTime()
                .dropBeforeHandling();

        Processor processor = start(withDefaults(topics).listener(listener).on(topics.input(), topics.copy()));
        await(repeated);
        slow.remove();

        assertCopied(topics);
        takeTime(Duration.ofSeconds(3));
        assertThat(processor.stopReason()).isEmpty();
    }

    @Test
    void aTransactionThatFailsDuringAStopIsLogged() {
        Topics topics = topics(1);
        feed(topics, 0, 5);
        FaultRule lost = target.cluster()
                .faults()
                .on(ApiKey.PRODUCE)
                .topic(topics.out())
                .everyTime()
                .dropBeforeHandling();
        try (CapturedLog log = new CapturedLog()) {
            Processor processor = start(
                    withDefaults(topics).shutdownTimeout(Duration.ofMinutes(2)).on(topics.input(), topics.copy()));
            lost.awaitHit();

            processor.close();

            assertThat(log.lines("was not committed")).isNotEmpty();
            assertThat(log.lines("was not sent")).isEmpty();
        } finally {
            lost.remove();
        }
    }

    /** The transform waits until a broker has described its output topic. */
    @Test
    void theTransformTimeoutDoesNotCountWaitsForBrokers() throws InterruptedException {
        Topics topics = topics(1);
        feed(topics, 0, 1);
        CountDownLatch paused = new CountDownLatch(1);
        CountDownLatch started = new CountDownLatch(1);

        start(withDefaults(topics)
                .maxAttempts(1)
                .transformTimeout(Duration.ofSeconds(3))
                .on(topics.input(), (record, outputs) -> {
                    started.countDown();
                    await(paused);
                    outputs.send(topics.output(), record.key(), record.value());
                }));
        await(started);
        target.brokers().orElseThrow().pause();
        paused.countDown();
        takeTime(Duration.ofSeconds(4));
        target.brokers().orElseThrow().resume();

        assertCopied(topics);
    }

    /** Without the rejection, an UnknownHostException is an outage, and the record would wait for its end. */
    @Test
    void aRejectedRecordBecomesADeadLetterEvenIfItsCauseLooksLikeAnOutage() {
        Topics topics = topics(1);
        feed(topics, 0, 5);

        start(withDefaults(topics).on(topics.input(), (record, outputs) -> {
            if (record.value().equals("0:0002")) {
                throw new RejectedRecordException("no such host", new UnknownHostException("example.invalid"));
            }
            outputs.send(topics.output(), record.key(), record.value());
        }));

        awaitLagZero(topics);
        assertThat(probe().committedValues(topics.deadLetters())).containsExactly("0:0002");
    }

    /** All replicas of one partition are unavailable at the start. The group has an offset only for another topic. */
    @Test
    void anUnavailablePartitionWithoutOffsetsDoesNotStopTheOthers() {
        Topics topics = topicsWithOneReplica(3);
        ClusterProbe.commitStart(probe().admin(), topics.group(), topic("other", 1), 1);
        feedAll(topics, 5);
        TopicPartition out = new TopicPartition(topics.out(), 0);
        TopicPartition dead = new TopicPartition(topics.deadLetters(), 0);
        int node = target.cluster().leader(topics.partition(0));
        target.cluster().moveLeader(out, (node + 1) % 3);
        target.cluster().moveLeader(dead, (node + 1) % 3);
        target.cluster().stopNode(node);
        assertThat(target.cluster().leader(topics.partition(0))).isEqualTo(-1);
        int other = target.cluster().leader(topics.partition(1)) >= 0 ? 1 : 2;

        start(withDefaults(topics).on(topics.input(), topics.copy()));

        probe().awaitCommittedOffset(topics.group(), topics.partition(other), 5);
        target.cluster().startNode(node);
        awaitLagZero(topics);
    }
}
