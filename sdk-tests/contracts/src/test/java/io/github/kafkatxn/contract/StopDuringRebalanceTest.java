package io.github.kafkatxn.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultPlan;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.RecordTransform;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** In a rolling deployment, a new instance joins the group while an old one stops. */
class StopDuringRebalanceTest extends ProcessorContract {
    @AutoClose
    private final ReferenceClusterTarget target = ReferenceClusterTarget.start(2);

    @Override
    protected KafkaTarget target() {
        return target;
    }

    /** The fault imitates Apache Kafka 4.1, which accepts only the newest epoch of a member. */
    @Test
    void aMemberThatKeepsItsPartitionCommitsWithItsNewEpoch() {
        Topics topics = topics(1);
        CountDownLatch transforming = new CountDownLatch(1);
        CountDownLatch joined = new CountDownLatch(1);
        AtomicInteger calls = new AtomicInteger();
        RecordTransform<String, String> slow = (record, outputs) -> {
            calls.incrementAndGet();
            transforming.countDown();
            hold(joined);
            topics.copy().transform(record, outputs);
        };
        Processor old = start(withLongTimeouts(settings(topics, Protocol.CONSUMER))
                .consumerProperty("client.id", "old")
                .on(topics.input(), slow));
        probe().awaitCommittedOffset(topics.group(), topics.partition(0), 0);
        feed(topics, 0, 1);
        await(transforming);
        int epoch = probe().describe(topics.group()).groupEpoch().orElseThrow();
        FaultPlan faults = target.cluster().faults();
        faults.on(ApiKey.TXN_OFFSET_COMMIT)
                .where(TxnOffsetCommitRequestData.class, commit -> commit.generationIdOrMemberEpoch() == epoch)
                .everyTime()
                .answerWith(Errors.ILLEGAL_GENERATION);
        FaultRule newEpoch = faults.on(ApiKey.CONSUMER_GROUP_HEARTBEAT)
                .clientId("old")
                .where(ConsumerGroupHeartbeatRequestData.class, heartbeat -> heartbeat.memberEpoch() > epoch)
                .observe();

        old.stop();
        start(settings(topics, Protocol.CONSUMER).on(topics.input(), slow));
        newEpoch.awaitHit();
        joined.countDown();
        old.close();

        assertExactlyOnce(topics);
        assertThat(calls).hasValue(1);
    }
}
