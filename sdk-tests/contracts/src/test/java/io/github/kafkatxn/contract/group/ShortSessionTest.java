package io.github.kafkatxn.contract.group;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultPlan;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** After a short session, the new owner of a partition fences the former one, but no running member. */
@OnCluster(REFERENCE)
class ShortSessionTest extends ProcessorFixture {
    @AfterEach
    void clearFaults() {
        cluster().faults().clear();
    }

    /** The heartbeats of the first member stop, and so does its commit. It is alive, but looks crashed. */
    @Test
    void anExpelledMemberRecoversFromBeingFenced() {
        Topics topics = topics(2);
        FaultPlan faults = cluster().faults();
        ProcessorEvents events = new ProcessorEvents();
        Processor expelled = start(quick(topics).instance("first").listener(events));
        feedAll(topics, 5);
        assertCopied(topics);
        FaultRule commit = faults.on(ApiKey.END_TXN)
                .where(EndTxnRequestData.class, end -> end.transactionalId().contains("/first/"))
                .everyTime()
                .hold();
        feedAll(topics, 5);
        commit.awaitHit();
        List<FaultRule> silence = Stream.of(ApiKey.HEARTBEAT, ApiKey.JOIN_GROUP)
                .map(api -> faults.on(api)
                        .clientId(topics.group() + "/first/0")
                        .everyTime()
                        .hold())
                .toList();

        Processor next = start(quick(topics));
        assertCopied(topics);
        commit.remove();
        silence.forEach(FaultRule::remove);
        next.close();
        feedAll(topics, 5);

        assertCopied(topics);
        assertThat(events.recreated()).isNotEmpty();
        assertThat(expelled.stopReason()).isEmpty();
    }

    /** The coordinator reports the client id of the first start, so the running lane does not seem to be a member. */
    @Test
    void aRestartedStaticMemberIsNotFenced() {
        Topics topics = topics(2);
        Processor before = start(quick(topics)
                .consumerProperty("session.timeout.ms", 60_000)
                .consumerProperty("group.instance.id", "pod-0"));
        feedAll(topics, 1);
        assertCopied(topics);
        before.close();
        ProcessorEvents events = new ProcessorEvents();
        start(quick(topics).consumerProperty("group.instance.id", "pod-0").listener(events));
        feedAll(topics, 1);
        assertCopied(topics);
        FaultRule commit = cluster().faults().on(ApiKey.END_TXN).once().hold();
        feed(topics, 0, 1);
        commit.awaitHit();
        cluster().requests().clear();

        // Another topic gives the new member a partition without a revocation, which would wait for the commit.
        Topics other = topics(1);
        start(quick(new Topics(topics.group(), other.in(), other.out(), other.deadLetters(), 1)));
        cluster().requests().on(ApiKey.DESCRIBE_GROUPS).answered().await();
        feed(other, 0, 1);
        eventually("an output of the new member")
                .until(() -> !probe().committedValues(other.out()).isEmpty());
        commit.release();

        assertCopied(topics);
        assertThat(events.recreated()).isEmpty();
    }

    private ProcessorBuilder<ExactlyOnceProcessor> quick(Topics topics) {
        return withTransactionTimeout(600_000, withDefaults(topics))
                .consumerProperty("session.timeout.ms", 2_000)
                .consumerProperty("heartbeat.interval.ms", 200)
                .on(topics.input(), topics.copy());
    }
}
