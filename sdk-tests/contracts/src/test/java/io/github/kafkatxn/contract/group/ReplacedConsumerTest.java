package io.github.kafkatxn.contract.group;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.processor.DeadLetterResult;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.junit.jupiter.api.Test;

/** A processor meets its first output with one replica, and replaces its consumer to get a longer session. */
@OnCluster(REFERENCE)
class ReplacedConsumerTest extends ProcessorFixture {
    @Test
    void aRunningTransformEndsAndIsNotRepeated() {
        String out = probe().createTopic(unique("out"), 1, 1);
        Topics topics = new Topics(unique("group"), topic("in", 2), out, topic("dead", 1), 2);
        AtomicInteger calls = new AtomicInteger();
        CountDownLatch revoked = new CountDownLatch(1);
        feed(topics, 0, 1);
        try (var processor = ExactlyOnceProcessor.builder(bootstrapServers(), topics.group())
                .consumerProperty("fetch.max.wait.ms", 20)
                .deadLetterTopic(topics.deadLetters())
                .parallelism(2)
                .on(topics.input(), (record, outputs) -> {
                    if (record.partition() == 0 && calls.incrementAndGet() == 1) {
                        hold(revoked);
                    }
                    topics.copy().transform(record, outputs);
                })
                .build()) {
            processor.start();
            eventually("the running transform").until(() -> calls.get() == 1);
            var longerSession = cluster()
                    .faults()
                    .on(ApiKey.JOIN_GROUP)
                    .where(JoinGroupRequestData.class, join -> join.sessionTimeoutMs() == 45_000)
                    .once()
                    .observe();

            feed(topics, 1, 1);
            // No record has this offset, so the request only shows whether the lane is giving up the partition.
            eventually("the revocation")
                    .until(() -> calls.get() > 1
                            || processor.deadLetter(topics.partition(0), 99) == DeadLetterResult.NOT_ASSIGNED);
            revoked.countDown();

            longerSession.awaitHit();
            assertCopied(topics);
        }
        assertThat(calls).hasValue(1);
    }
}
