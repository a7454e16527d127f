package io.github.kafkatxn.contract.share;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.ShareFixture;
import io.github.kafkatxn.contract.support.WithThreeNodes;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.ShareProcessor;
import io.github.kafkatxn.processor.Topic;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Renewals and acknowledgements of a share processor, with slow transforms and with slow or failing brokers. */
@WithThreeNodes
@Tag("exhaustive")
class SlowRenewalTest {
    private static final Topic<String, String> IN = Topic.of("in", Serdes::String, Serdes::String);
    private static final Topic<String, String> OUT = Topic.of("out", Serdes::String, Serdes::String);

    @Test
    void aTimeoutOfTheFirstRenewalDoesNotStopTheProcessor(ReferenceCluster kafka) throws Exception {
        kafka.createTopics("in:1", "out:1", "dead:1");
        configureShortLocks(kafka, "renewal");
        kafka.produce("in", null, "a");
        FaultRule renewal = kafka.faults().on(ApiKey.SHARE_ACKNOWLEDGE).once().hold();
        CountDownLatch timedOut = new CountDownLatch(1);

        try (CapturedLog log = new CapturedLog();
                var processor = builder(kafka, "renewal")
                        // Then commitSync times out after the lock duration, before the request does.
                        .consumerProperty("request.timeout.ms", 60_000)
                        .on(IN, (record, outputs) -> {
                            timedOut.await();
                            outputs.send(OUT, null, record.value());
                        })
                        .build()) {
            processor.start();
            eventually("the timeout")
                    .until(() -> processor.stopReason().isPresent()
                            || !log.lines("could not renew the locks").isEmpty());
            renewal.remove();
            timedOut.countDown();

            assertThat(processor.stopReason()).isEmpty();
            eventually("the output").until(() -> !kafka.records("out").isEmpty());
        }
    }

    @Test
    void aFailedRenewalIsNotReportedAsAnExpiredLock(ReferenceCluster kafka) {
        kafka.createTopics("in:1", "out:1", "dead:1");
        kafka.configureShareGroup("failing");
        kafka.produce("in", null, "a");
        kafka.faults().on(ApiKey.SHARE_ACKNOWLEDGE).once().answerWith(Errors.UNKNOWN_SERVER_ERROR);
        FaultRule output = kafka.faults().on(ApiKey.PRODUCE).topic("out").once().hold();

        try (CapturedLog log = new CapturedLog();
                var processor = builder(kafka, "failing")
                        // Then the lane renews the lock long before it expires.
                        .consumerProperty("max.poll.interval.ms", 6_000)
                        .on(IN, (record, outputs) -> outputs.send(OUT, null, record.value()))
                        .build()) {
            processor.start();
            eventually("the lost record")
                    .until(() -> !log.lines("no longer processes").isEmpty());
            output.remove();
            eventually("the abort").until(() -> !log.lines("was not committed").isEmpty());

            assertThat(log.lines("was not committed").get(0))
                    .contains("commit failed", "could not be renewed")
                    .doesNotContain("may have been committed");
            assertThat(log.lines("no longer processes")).hasSize(1);
        }
    }

    @Test
    void aFailedRenewalDuringTheStopStartsNoTransform(ReferenceCluster kafka) throws Exception {
        kafka.createTopics("in:1", "out:1", "dead:1");
        kafka.configureShareGroup("stopping");
        kafka.produce("in", null, "first");
        List<String> started = new CopyOnWriteArrayList<>();

        try (CapturedLog log = new CapturedLog();
                var processor = builder(kafka, "stopping")
                        .parallelism(3)
                        .shutdownTimeout(Duration.ofSeconds(60))
                        .consumerProperty("max.poll.interval.ms", 6_000)
                        .on(IN, (record, outputs) -> {
                            started.add(record.value());
                            try {
                                new CountDownLatch(1).await();
                            } finally {
                                Thread.sleep(1_000); // The transform needs some time to clean up.
                            }
                        })
                        .build()) {
            processor.start();
            eventually("the transform").until(() -> !started.isEmpty());
            processor.stop();
            kafka.produce("in", null, "later");
            kafka.faults().on(ApiKey.SHARE_ACKNOWLEDGE).once().answerWith(Errors.INVALID_RECORD_STATE);
            assertThat(processor.awaitStop(Duration.ofSeconds(90))).isPresent();

            assertThat(started).containsExactly("first");
            assertThat(log.lines("half of the shutdown timeout")).isEmpty();
        }
    }

    @Test
    void aLongerRequestTimeoutAppliesToAcknowledgements(ReferenceCluster kafka) {
        kafka.createTopics("in:1", "out:1", "dead:1");
        kafka.configureShareGroup("slow");
        kafka.produce("in", null, "a");
        kafka.faults().on(ApiKey.SHARE_ACKNOWLEDGE).once().delayAnswer(Duration.ofSeconds(11));

        try (CapturedLog log = new CapturedLog();
                var processor = builder(kafka, "slow")
                        .consumerProperty("request.timeout.ms", 60_000)
                        .on(IN, (record, outputs) -> outputs.send(OUT, null, record.value()))
                        .build()) {
            processor.start();
            eventually("the first output").until(() -> kafka.records("out").size() == 1);
            // The lane fetches this record only after it has acknowledged the first one.
            kafka.produce("in", null, "b");
            eventually("the second output").until(() -> kafka.records("out").size() == 2);

            assertThat(log.lines("may exist twice")).isEmpty();
        }
    }

    @Test
    void slowAcknowledgementsDoNotPreventRenewals(ReferenceCluster kafka) throws Exception {
        kafka.createTopics("in:1", "out:1", "dead:1");
        configureShortLocks(kafka, "busy");
        for (int i = 0; i < 140; i++) {
            kafka.produce("in", null, "a");
        }
        FaultRule singleRenewals = kafka.faults()
                .on(ApiKey.SHARE_ACKNOWLEDGE)
                .where(ShareAcknowledgeRequestData.class, request -> request.isRenewAck() && records(request) == 1)
                .everyTime()
                .observe();
        kafka.faults().on(ApiKey.SHARE_ACKNOWLEDGE).everyTime().delay(Duration.ofSeconds(1));

        try (CapturedLog log = new CapturedLog();
                var processor = builder(kafka, "busy")
                        .parallelism(140)
                        .on(IN, ShareFixture.oneAtATime((record, outputs) -> {
                            Thread.sleep(100); // All records together take longer than their locks.
                            outputs.send(OUT, null, record.value());
                        }))
                        .build()) {
            processor.start();
            eventually("the first half").until(() -> kafka.records("out").size() >= 70);
            // A first renewal for only one record would delay the renewal of the others.
            assertThat(singleRenewals.hits()).isZero();
            singleRenewals.remove();
            eventually("all outputs").until(() -> kafka.records("out").size() >= 140);

            assertThat(log.lines("may exist twice")).isEmpty();
        }
    }

    /** The consumer may have acquired the second record in advance, so its lock may have expired. */
    @Test
    void afterASlowRecordTheLaneRenewsTheNextLocksBeforeItTransforms(ReferenceCluster kafka) {
        kafka.createTopics("in:1", "out:1", "dead:1");
        kafka.configureShareGroup("ahead");
        kafka.produce("in", null, "slow");
        FaultRule renewals = kafka.faults()
                .on(ApiKey.SHARE_ACKNOWLEDGE)
                .where(ShareAcknowledgeRequestData.class, ShareAcknowledgeRequestData::isRenewAck)
                .everyTime()
                .observe();
        List<Integer> renewalsBefore = new CopyOnWriteArrayList<>();

        try (var processor = builder(kafka, "ahead")
                // Then the lane renews the lock long before it expires.
                .consumerProperty("max.poll.interval.ms", 9_000)
                .on(IN, (record, outputs) -> {
                    if (record.value().equals("slow")) {
                        renewals.awaitHit();
                        kafka.produce("in", null, "next");
                    }
                    renewalsBefore.add(renewals.hits());
                })
                .build()) {
            processor.start();
            eventually("both transforms").until(() -> renewalsBefore.size() == 2);

            assertThat(renewalsBefore.get(1)).isGreaterThan(renewalsBefore.get(0));
        }
    }

    private static long records(ShareAcknowledgeRequestData request) {
        return request.topics().stream()
                .flatMap(topic -> topic.partitions().stream())
                .flatMap(partition -> partition.acknowledgementBatches().stream())
                .mapToLong(batch -> batch.lastOffset() - batch.firstOffset() + 1)
                .sum();
    }

    private static void configureShortLocks(ReferenceCluster kafka, String groupId) throws Exception {
        kafka.configureShareGroup(groupId);
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()))) {
            var group = new ConfigResource(ConfigResource.Type.GROUP, groupId);
            var lock = new ConfigEntry("share.record.lock.duration.ms", "10000");
            admin.incrementalAlterConfigs(Map.of(group, List.of(new AlterConfigOp(lock, AlterConfigOp.OpType.SET))))
                    .all()
                    .get();
        }
    }

    private static ProcessorBuilder<ShareProcessor> builder(ReferenceCluster kafka, String groupId) {
        return ShareProcessor.builder(kafka.bootstrapServers(), groupId)
                .atLeastOnce()
                .deadLetterTopic("dead");
    }
}
