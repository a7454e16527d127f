package io.github.kafkatxn.contract.group;

import static io.github.kafkatxn.contract.support.ClusterProbe.committedOffsets;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.internal.commit.OffsetRenewal;
import io.github.kafkatxn.internal.commit.RenewalSchedules;
import java.time.Duration;
import java.util.Map;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** A processor repeats an offset that another application has committed. {@code QuietPartitionTest} shows why. */
@OnCluster(REFERENCE)
class RepeatedOffsetTest extends ProcessorFixture {
    @Test
    void theOffsetKeepsItsMetadataAlsoIfItsCommitIsInDoubt() {
        Topics topics = topics(1);
        feed(topics, 0, 2);
        var offsets = Map.of(topics.partition(0), new OffsetAndMetadata(2, "of another application"));
        get(probe().admin().alterConsumerGroupOffsets(topics.group(), offsets).all());
        RenewalSchedules.shorten(
                topics.group(), new OffsetRenewal.Schedule(Duration.ofMillis(50), Duration.ofMillis(50)));
        FaultRule hidden = cluster()
                .faults()
                .on(ApiKey.END_TXN)
                .once()
                .changeAnswer(EndTxnResponseData.class, answer -> answer.setErrorCode(Errors.PRODUCER_FENCED.code()));

        start(settings(topics, Protocol.CLASSIC).on(topics.input(), topics.copy()));
        hidden.awaitHit();
        cluster()
                .faults()
                .on(ApiKey.END_TXN)
                .once()
                .changeAnswer(EndTxnResponseData.class, answer -> {})
                .awaitHit();

        assertThat(committedOffsets(probe().admin(), topics.group())).isEqualTo(offsets);
        feed(topics, 0, 1);
        awaitLagZero(topics);
        assertThat(probe().committedValues(topics.out())).containsExactly("0:0002");
    }
}
