package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.OWN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.github.kafkatxn.apache.ApacheKafka;
import io.github.kafkatxn.contract.support.ApacheKafkaTarget;
import io.github.kafkatxn.contract.support.ClusterProbe;
import io.github.kafkatxn.contract.support.KafkaTarget;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.internal.commit.OffsetRenewal;
import io.github.kafkatxn.internal.commit.RenewalSchedules;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.Topic;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * A partition has no records for longer than {@code offsets.retention.minutes}, and then no subscriber for a moment.
 * That setting is at least a minute, so all variants share one broker and one wait.
 */
@Tag("exhaustive")
@OnCluster(OWN)
class QuietPartitionTest extends PromiseFixture {
    private static final OffsetRenewal.Schedule OFTEN =
            new OffsetRenewal.Schedule(Duration.ofSeconds(1), Duration.ofSeconds(3));
    private static final OffsetRenewal.Schedule NEVER =
            new OffsetRenewal.Schedule(Duration.ofDays(1), Duration.ofDays(1));

    @AutoClose
    private final ApacheKafka kafka = ApacheKafka.builder()
            .user("alice", "alice-secret")
            .brokerProperty("offsets.retention.minutes", "1")
            .brokerProperty("offsets.retention.check.interval.ms", "500")
            .brokerProperty("offsets.topic.num.partitions", "1")
            .quickStart()
            .longBrokerSessionTimeout()
            .start();

    final KafkaTarget target = new ApacheKafkaTarget(kafka, 2, "alice");

    /** Makes a group subscribe to its input, and copy it, until the result is closed. */
    private interface Subscriber {
        AutoCloseable subscribe(Topics topics);
    }

    private List<Variant> variants() throws Exception {
        return List.of(
                new Variant("processor", this::processor),
                new Variant("processor-without-own-commit", this::processor).restarted(),
                new Variant("loop", loop(ApplicationKind.LIST_LOOP)),
                new Variant("loop-without-own-commit", loop(ApplicationKind.RECORD_LOOP)).restarted(),
                new Variant("poll", loop(ApplicationKind.POLL)),
                new Variant("poll-without-own-commit", loop(ApplicationKind.POLL)).restarted(),
                new Variant("retry-topic", this::throughRetryTopic),
                new Variant("tenant-without-acl", new Tenant()));
    }

    @Test
    @Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void aQuietPartitionKeepsItsOffsetThroughAStop() throws Exception {
        get(probe().admin()
                .createAcls(List.of(
                        acl(ResourceType.TOPIC, "*", AclPermissionType.ALLOW),
                        acl(ResourceType.GROUP, "*", AclPermissionType.ALLOW),
                        acl(ResourceType.TRANSACTIONAL_ID, "*", AclPermissionType.ALLOW)))
                .all());
        List<Variant> variants = variants();
        variants.forEach(Variant::awaitOutputs);
        // This group stops last, and does not repeat its offset in time. Its loss shows that the broker has checked.
        Variant control = new Variant("control", this::processor, NEVER);
        control.awaitOutputs();
        awaitExpiry(groupWithOffset(control.topics.in()));

        for (Variant variant : variants) {
            variant.subscription.close();
        }
        control.subscription.close();
        awaitExpiry(control.topics.group());

        assertAll(variants.stream().map(variant -> () -> {
            variant.feedAndSubscribe();
            variant.awaitOutputs();
            variant.subscription.close();
        }));
    }

    private final class Variant {
        private final Topics topics;
        private final Subscriber application;
        private AutoCloseable subscription;

        Variant(String name, Subscriber application) {
            this(name, application, OFTEN);
        }

        Variant(String name, Subscriber application, OffsetRenewal.Schedule schedule) {
            this.topics = new Topics(unique(name), topic("in", 1), topic("out", 1), topic("dead", 1), 1);
            this.application = application;
            RenewalSchedules.shorten(topics.group(), schedule);
            feedAndSubscribe();
        }

        void feedAndSubscribe() {
            feed(topics, 0, 3);
            subscription = application.subscribe(topics);
        }

        /** The next member finds an offset that it has not committed itself. */
        Variant restarted() throws Exception {
            awaitOutputs();
            subscription.close();
            subscription = application.subscribe(topics);
            return this;
        }

        void awaitOutputs() {
            List<String> outputs = eventually("the outputs of " + topics.group())
                    .until(() -> probe().committedValues(topics.out()), values -> values.containsAll(topics.fed()));
            assertThat(outputs).as(topics.group()).containsExactlyInAnyOrderElementsOf(topics.fed());
        }
    }

    private Subscriber loop(ApplicationKind kind) {
        return topics -> start(copy(kind, topics)
                .consumerProperty("group.protocol", "consumer")
                .consumerProperty("fetch.max.wait.ms", 500));
    }

    private Processor processor(Topics topics) {
        return start(builder(topics, Protocol.CONSUMER).on(topics.input(), topics.copy()));
    }

    private Processor throughRetryTopic(Topics topics) {
        Set<String> tried = ConcurrentHashMap.newKeySet();
        Processor processor = create(builder(topics, Protocol.CONSUMER)
                .maxAttempts(1)
                .retryTopic(topics.group() + "-retry", Duration.ZERO)
                .on(topics.input(), (record, outputs) -> {
                    if (tried.add(record.value())) {
                        throw new IllegalStateException("not yet");
                    }
                    topics.copy().transform(record, outputs);
                }));
        processor.createTopics();
        processor.start();
        return processor;
    }

    /** The processor keeps running, but its pattern drops the topic while the principal may not describe it. */
    private final class Tenant implements Subscriber {
        private boolean started;

        @Override
        public AutoCloseable subscribe(Topics topics) {
            AclBinding denial = acl(ResourceType.TOPIC, topics.in(), AclPermissionType.DENY);
            get(probe().admin().deleteAcls(List.of(denial.toFilter())).all());
            if (!started) {
                started = true;
                probe().createTopic(topics.in() + "-neighbour", 1);
                start(builder(topics, Protocol.CLASSIC)
                        .on(Topic.matching(topics.in() + ".*", Serdes::String, Serdes::String), topics.copy()));
            }
            return () -> {
                get(probe().admin().createAcls(List.of(denial)).all());
                eventually("a member with only the neighbour")
                        .until(() -> probe().describe(topics.group()).members().stream()
                                .anyMatch(member ->
                                        member.assignment().topicPartitions().size() == 1));
            };
        }
    }

    private ProcessorBuilder<ExactlyOnceProcessor> builder(Topics topics, Protocol protocol) {
        return withLongTimeouts(settings(topics, protocol)).consumerProperty("fetch.max.wait.ms", 500);
    }

    private static AclBinding acl(ResourceType type, String name, AclPermissionType permission) {
        return new AclBinding(
                new ResourcePattern(type, name, PatternType.LITERAL),
                new AccessControlEntry("User:alice", "*", AclOperation.ALL, permission));
    }

    /** {@return a new group with an offset of this topic that no member repeats} */
    private String groupWithOffset(String topic) {
        String group = unique("witness");
        get(probe().admin()
                .alterConsumerGroupOffsets(group, Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(0)))
                .all());
        return group;
    }

    private void awaitExpiry(String group) {
        eventually("the expiry of an offset")
                .atMost(Duration.ofMinutes(2))
                .pollInterval(Duration.ofMillis(500))
                .until(() ->
                        ClusterProbe.committedOffsets(probe().admin(), group).isEmpty());
    }
}
