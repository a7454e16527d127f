package io.github.kafkatxn.contract.share;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.APACHE_KAFKA;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.OWN;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static io.github.kafkatxn.contract.support.ReferenceClusterTarget.threeNodes;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ReferenceClusterTarget;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ShareProcessor;
import io.github.kafkatxn.processor.StopReason;
import java.net.ConnectException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ShareLocksTest {

    /** Acknowledgements are part of the transactions (KIP-1289). */
    @Nested
    @OnCluster(value = REFERENCE, shareVersion = 3)
    class OnReferenceCluster extends ShareLocksContract {
        @Override
        protected boolean canRenewLocks() {
            return true;
        }

        @Test
        void aFatalErrorOfTheConsumerDuringARenewalStopsTheProcessor() {
            Topics topics = shareTopics(1);
            configureGroup(topics, Duration.ofSeconds(9));
            feed(topics, 0, 1);
            CountDownLatch waiting = new CountDownLatch(1);
            Processor processor = start(settings(topics).on(topics.input(), (record, outputs) -> {
                waiting.countDown();
                throw new ConnectException("Connection refused");
            }));
            await(waiting);

            cluster().faults().on(ApiKey.SHARE_GROUP_HEARTBEAT).answerWith(Errors.GROUP_AUTHORIZATION_FAILED);

            assertThat(awaitStop(processor).kind()).isEqualTo(StopReason.Kind.CONFIGURATION);
        }

        @Test
        @Tag("exhaustive")
        void theLaneStaysInTheGroupIfThePollIntervalIsShorterThanTheLocks() {
            Topics topics = shareTopics(1);
            configureGroup(topics, Duration.ofSeconds(30));
            feed(topics, 0, 1);
            FaultRule acknowledgements =
                    cluster().faults().on(ApiKey.SHARE_ACKNOWLEDGE).everyTime().observe();
            try (CapturedLog log = new CapturedLog()) {
                start(settings(topics)
                        .consumerProperty("max.poll.interval.ms", 8_000)
                        .on(topics.input(), (record, outputs) -> {
                            eventually("two renewals").until(() -> acknowledgements.hits() >= 2);
                            topics.copy().transform(record, outputs);
                        }));

                awaitShareLagZero(topics);
                assertThat(log.lines("poll timeout has expired")).noneMatch(line -> line.contains(topics.group()));
            } finally {
                acknowledgements.remove();
            }
        }

        /** The lane polls while its record is part of a transaction. These polls renew no lock. */
        @Test
        @Tag("exhaustive")
        void locksAreRenewedWhileEachTransactionAborts() {
            Topics topics = shareTopics(1);
            configureGroup(topics, Duration.ofSeconds(9));
            feed(topics, 0, 1);
            FaultRule aborts = cluster()
                    .faults()
                    .on(ApiKey.TXN_SHARE_ACKNOWLEDGE)
                    .everyTime()
                    .answerWith(Errors.UNKNOWN_SERVER_ERROR);
            FaultRule acknowledgements =
                    cluster().faults().on(ApiKey.SHARE_ACKNOWLEDGE).everyTime().observe();
            AtomicInteger transforms = new AtomicInteger();

            start(settings(topics).on(topics.input(), (record, outputs) -> {
                transforms.incrementAndGet();
                topics.copy().transform(record, outputs);
            }));
            eventually("two renewals, or a second delivery")
                    .until(() -> acknowledgements.hits() >= 2 || transforms.get() > 1);
            aborts.remove();
            acknowledgements.remove();

            awaitShareLagZero(topics);
            assertThat(transforms).hasValue(1);
        }

        @Test
        @Tag("exhaustive")
        void anErrorNamesARecordThatTheLaneLosesAtItsLastDelivery() {
            Topics topics = shareTopics(1);
            configureGroup(topics, Duration.ofSeconds(6));
            feed(topics, 0, 1);
            FaultRule renewals =
                    cluster().faults().on(ApiKey.SHARE_ACKNOWLEDGE).everyTime().closeBeforeHandling();
            FaultRule outputs =
                    cluster().faults().on(ApiKey.PRODUCE).everyTime().answerWith(Errors.NOT_ENOUGH_REPLICAS);
            try (CapturedLog log = new CapturedLog()) {
                start(settings(topics)
                        .maxDeliveries(2)
                        .shutdownTimeout(Duration.ofSeconds(2))
                        .on(topics.input(), topics.copy()));

                eventually("the error")
                        .until(() -> !log.lines("[" + topics.partition(0) + " offset 0], so their dead letters")
                                .isEmpty());
            } finally {
                renewals.remove();
                outputs.remove();
            }
        }

        @Test
        void theProcessorWarnsIfTheBrokersDoNotReportTheDeliveryLimit() {
            Topics topics = shareTopics(1);
            FaultRule older = cluster()
                    .faults()
                    .on(ApiKey.DESCRIBE_CONFIGS)
                    .everyTime()
                    .changeAnswer(
                            DescribeConfigsResponseData.class,
                            answer -> answer.results().forEach(result -> result.setConfigs(List.of())));
            try (CapturedLog log = new CapturedLog()) {
                start(settings(topics).on(topics.input(), topics.copy()));

                eventually("the warning")
                        .until(() ->
                                !log.lines("do not report the delivery limit").isEmpty());
            } finally {
                older.remove();
            }
        }

        @Test
        void aPauseWarnsIfTheGroupStartsAtTheLatestOffset() {
            Topics topics = shareTopics(1);
            configure(topics, Map.of("share.auto.offset.reset", "latest"));
            try (CapturedLog log = new CapturedLog()) {
                ShareProcessor processor = start(settings(topics).on(topics.input(), topics.copy()));
                eventually("the check of the group")
                        .until(() -> processor.guarantee().isPresent());

                processor.pause();

                eventually("the warning")
                        .until(() -> !log.lines("the group can skip records").isEmpty());
            }
        }

        /** Each lost connection adds a delivery. The broker would drop the record after the fifth one. */
        @Test
        @Tag("exhaustive")
        void aWaitingRecordBecomesADeadLetterIfEachRenewalLosesTheConnection() {
            Topics topics = shareTopics(1);
            configureGroup(topics, Duration.ofSeconds(9));
            feed(topics, 0, 1);
            FaultRule lost =
                    cluster().faults().on(ApiKey.SHARE_ACKNOWLEDGE).everyTime().closeBeforeHandling();

            start(settings(topics).on(topics.input(), (record, outputs) -> {
                throw new ConnectException("Connection refused");
            }));
            awaitShareLagZero(topics);
            lost.remove();

            assertThat(probe().committedValues(topics.deadLetters())).containsExactlyElementsOf(topics.fed());
        }
    }

    /** Behaves like brokers before Apache Kafka 4.2, which cannot renew acquisition locks. */
    @Nested
    @Tag("nightly")
    @OnCluster(OWN)
    class OnReferenceClusterWithoutRenewal extends ShareLocksContract {
        @AutoClose
        final ReferenceClusterTarget target = new ReferenceClusterTarget(
                ReferenceCluster.start(threeNodes()
                        .shareVersion(1)
                        .maxVersion(ApiKey.SHARE_FETCH, 1)
                        .maxVersion(ApiKey.SHARE_ACKNOWLEDGE, 1)
                        .build()),
                2,
                false);

        @Override
        protected boolean canRenewLocks() {
            return false;
        }
    }

    @Nested
    @Tag("exhaustive")
    @OnCluster(APACHE_KAFKA)
    class OnApacheKafka extends ShareLocksContract {
        @Override
        protected boolean canRenewLocks() {
            return true;
        }
    }
}
