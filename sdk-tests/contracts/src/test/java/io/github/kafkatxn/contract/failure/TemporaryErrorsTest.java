package io.github.kafkatxn.contract.failure;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.OWN;
import static io.github.kafkatxn.contract.support.ReferenceClusterTarget.threeNodes;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.contract.support.ReferenceClusterTarget;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.RangeAssignor;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Temporary errors of the brokers do not stop a processor. Neither do the errors that a restarted member receives until
 * the group has removed its crashed predecessor.
 */
@Tag("exhaustive")
@OnCluster(OWN)
class TemporaryErrorsTest extends ProcessorFixture {
    /** After this time the group removes a crashed member. */
    private static final Duration SESSION = Duration.ofSeconds(6);

    @AutoClose
    final ReferenceClusterTarget target = new ReferenceClusterTarget(
            ReferenceCluster.start(threeNodes()
                    .nodeProperty("auto.create.topics.enable", false)
                    .nodeProperty("group.consumer.session.timeout.ms", SESSION.toMillis())
                    .build()),
            2,
            false);

    private ProcessorBuilder<ExactlyOnceProcessor> copy(Topics topics, Protocol protocol) {
        ProcessorBuilder<ExactlyOnceProcessor> builder = withDefaults(topics)
                .consumerProperty("group.protocol", protocol.name().toLowerCase(Locale.ROOT))
                .on(topics.input(), topics.copy());
        return protocol == Protocol.CONSUMER
                ? builder
                : builder.consumerProperty("session.timeout.ms", (int) SESSION.toMillis())
                        .consumerProperty("heartbeat.interval.ms", 300);
    }

    static Stream<Arguments> requests() {
        Set<ApiKey> both = EnumSet.of(
                ApiKey.METADATA,
                ApiKey.FIND_COORDINATOR,
                ApiKey.OFFSET_FETCH,
                ApiKey.LIST_OFFSETS,
                ApiKey.FETCH,
                ApiKey.INIT_PRODUCER_ID,
                ApiKey.PRODUCE,
                ApiKey.TXN_OFFSET_COMMIT,
                ApiKey.END_TXN,
                ApiKey.DESCRIBE_TOPIC_PARTITIONS);
        return Stream.concat(
                Stream.concat(both.stream(), Stream.of(ApiKey.JOIN_GROUP, ApiKey.SYNC_GROUP, ApiKey.HEARTBEAT))
                        .map(api -> Arguments.of(Protocol.CLASSIC, api)),
                Stream.concat(both.stream(), Stream.of(ApiKey.CONSUMER_GROUP_HEARTBEAT))
                        .map(api -> Arguments.of(Protocol.CONSUMER, api)));
    }

    @ParameterizedTest
    @MethodSource("requests")
    void oneUnknownServerErrorDoesNotStopTheProcessor(Protocol protocol, ApiKey api) {
        Topics topics = topics(1);
        feedUniqueKeys(topics, 0, 20);
        String name = topics.group() + "/a";
        List<FaultRule> rules = Stream.of(
                        name + "/0", "producer-" + name + "/0/0", "producer-" + name + "/0/1", name + "/admin")
                .map(client ->
                        cluster().faults().on(api).clientId(client).once().answerWith(Errors.UNKNOWN_SERVER_ERROR))
                .toList();

        Processor processor = start(copy(topics, protocol).instance("a"));
        eventually("an error").until(() -> rules.stream().anyMatch(rule -> rule.hits() > 0));
        assertCopied(topics);
        feedUniqueKeys(topics, 0, 20);

        assertCopied(topics);
        assertThat(processor.stopReason()).isEmpty();
        rules.forEach(FaultRule::remove);
    }

    /**
     * The member loses its partition while a broker has not handled its offsets yet. It joins again with the same epoch
     * and reads the same records again, but the broker still accepts the offsets.
     */
    @Test
    void recordsOfALostPartitionAreNotCommitted() {
        Topics topics = withCommittedStart(topics(1));
        feedUniqueKeys(topics, 0, 5);
        FaultRule offsets =
                cluster().faults().on(ApiKey.TXN_OFFSET_COMMIT).once().hold();
        Processor processor = start(copy(topics, Protocol.CONSUMER).instance("a"));
        eventually("the request with the offsets").until(() -> offsets.hits() > 0);
        FaultRule fetched = cluster()
                .faults()
                .on(ApiKey.OFFSET_FETCH)
                .clientId(topics.group() + "/a/0")
                .once()
                .delay(Duration.ofMillis(1));
        cluster().faults().on(ApiKey.CONSUMER_GROUP_HEARTBEAT).once().answerWith(Errors.FENCED_MEMBER_EPOCH);
        eventually("the second assignment of the partition").until(() -> fetched.hits() > 0);

        offsets.release();

        feedUniqueKeys(topics, 0, 5);
        assertCopied(topics);
        assertThat(processor.stopReason()).isEmpty();
    }

    /** Interceptors for tracing add a header, and the processor sends the output a second time. */
    @Test
    void anInterceptorAddsItsHeaderOnceToARepeatedOutput() {
        Topics topics = withCommittedStart(topics(1));
        feedUniqueKeys(topics, 0, 5);
        cluster().faults().on(ApiKey.TXN_OFFSET_COMMIT).once().answerWith(Errors.UNKNOWN_SERVER_ERROR);

        start(copy(topics, Protocol.CONSUMER)
                .producerProperty("interceptor.classes", TracingInterceptor.class.getName()));
        assertCopied(topics);

        assertThat(probe().committedRecords(topics.out()))
                .hasSize(5)
                .allSatisfy(record -> assertThat(record.headers()).hasSize(1));
    }

    /** Returns a new record with an additional header. */
    public static final class TracingInterceptor implements ProducerInterceptor<byte[], byte[]> {
        @Override
        public ProducerRecord<byte[], byte[]> onSend(ProducerRecord<byte[], byte[]> record) {
            record.headers().add("trace", new byte[] {1});
            return new ProducerRecord<>(
                    record.topic(), record.partition(), record.key(), record.value(), record.headers());
        }

        @Override
        public void onAcknowledgement(RecordMetadata metadata, Exception exception) {}

        @Override
        public void close() {}

        @Override
        public void configure(Map<String, ?> configs) {}
    }

    @ParameterizedTest
    @EnumSource
    void membersWithAGroupInstanceIdSurviveAPauseOfTheirCoordinator(Protocol protocol) throws InterruptedException {
        Topics topics = topics(2);
        feedAll(topics, 10);
        List<Processor> members = Stream.of("one", "two")
                .<Processor>map(id -> start(copy(topics, protocol).consumerProperty("group.instance.id", id)))
                .toList();
        assertCopied(topics);

        int coordinator = cluster().leader(cluster().groupPartition(topics.group()));
        cluster().pauseNode(coordinator);
        takeTime(SESSION.plusSeconds(4));
        cluster().resumeNode(coordinator);
        feedAll(topics, 10);

        assertCopied(topics);
        takeTime(SESSION);
        feedAll(topics, 10);
        assertCopied(topics);
        assertThat(members).allMatch(member -> member.stopReason().isEmpty());
    }

    /** Between the two errors the member polls successfully, but there is nothing to commit. */
    @Test
    void rareErrorsOnAnIdleTopicDoNotStopTheProcessor() throws InterruptedException {
        Topics topics = topics(1);
        feedUniqueKeys(topics, 0, 3);
        Duration giveUpAfter = Duration.ofSeconds(3);
        Processor processor = start(copy(topics, Protocol.CONSUMER).giveUpAfter(giveUpAfter));
        assertCopied(topics);

        for (int error = 0; error < 2; error++) {
            cluster()
                    .faults()
                    .on(ApiKey.CONSUMER_GROUP_HEARTBEAT)
                    .group(topics.group())
                    .once()
                    .answerWith(Errors.UNKNOWN_SERVER_ERROR)
                    .awaitHit();
            takeTime(giveUpAfter.plusSeconds(1));
        }
        feedUniqueKeys(topics, 0, 3);

        assertCopied(topics);
        assertThat(processor.stopReason()).isEmpty();
    }

    /** The first errors end without a commit of this member, because another member commits the record. */
    @Test
    void idleTimeBetweenFailedCommitsDoesNotStopTheProcessor() throws InterruptedException {
        Topics topics = topics(1);
        Duration giveUpAfter = Duration.ofSeconds(20);
        ExactlyOnceProcessor processor = start(copy(topics, Protocol.CLASSIC)
                .consumerProperty("client.id", "z")
                .consumerProperty("partition.assignment.strategy", RangeAssignor.class.getName())
                .consumerProperty("max.poll.interval.ms", 6_000)
                .giveUpAfter(giveUpAfter));
        feedUniqueKeys(topics, 0, 1);
        assertCopied(topics);
        FaultRule failing =
                cluster().faults().on(ApiKey.TXN_OFFSET_COMMIT).everyTime().answerWith(Errors.UNKNOWN_SERVER_ERROR);
        feedUniqueKeys(topics, 0, 1);
        failing.awaitHit();
        // The range assignor gives the partition to the first client id.
        Processor other =
                start(withDefaults(topics).consumerProperty("client.id", "a").on(topics.input(), (record, outputs) -> {
                    failing.remove();
                    topics.copy().transform(record, outputs);
                }));
        assertCopied(topics);
        other.close();

        processor.pause();
        feedUniqueKeys(topics, 0, 1);
        takeTime(giveUpAfter);
        cluster().faults().on(ApiKey.TXN_OFFSET_COMMIT).once().answerWith(Errors.UNKNOWN_SERVER_ERROR);
        processor.resume();

        assertCopied(topics);
        assertThat(processor.stopReason()).isEmpty();
    }
}
