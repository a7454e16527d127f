package io.github.kafkatxn.contract.topic;

import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.acl.AclOperation.WRITE;
import static org.apache.kafka.common.resource.ResourceType.GROUP;
import static org.apache.kafka.common.resource.ResourceType.TOPIC;
import static org.apache.kafka.common.resource.ResourceType.TRANSACTIONAL_ID;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.ClusterProbe;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.processor.WaitReason;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The principal may describe all topics of a pattern, but not read all of them. */
abstract class ForbiddenTopicContract extends ProcessorFixture {
    private String a;
    private String b;
    private Topic<String, String> tenants;
    private Topics topics;

    @BeforeEach
    void allowEverythingExceptTheInputs() {
        String prefix = unique("tenant") + "-";
        a = probe().createTopic(prefix + "a", 1);
        b = probe().createTopic(prefix + "b", 2);
        tenants = Topic.matching(prefix + ".+", Serdes::String, Serdes::String);
        topics = new Topics(unique("group"), "unused", topic("out", 1), topic("dead", 1), 0);
        get(probe().admin()
                .createAcls(List.of(
                        acl(GROUP, topics.group(), READ),
                        acl(TRANSACTIONAL_ID, topics.group(), WRITE),
                        acl(TOPIC, topics.out(), WRITE),
                        acl(TOPIC, topics.deadLetters(), WRITE),
                        acl(TOPIC, prefix, DESCRIBE)))
                .all());
    }

    @ParameterizedTest
    @CsvSource({"CLASSIC,earliest", "CONSUMER,latest"})
    void aForbiddenTopicIsHeldFromTheStartUntilItIsAllowed(Protocol protocol, String reset) {
        setReadable(a, true);
        send(b, "b1");
        ProcessorEvents events = new ProcessorEvents();
        try (CapturedLog log = new CapturedLog()) {
            ExactlyOnceProcessor processor = start(withLongTimeouts(settings(topics, protocol, events))
                    .consumerProperty("auto.offset.reset", reset)
                    .on(tenants, topics.copy()));
            awaitHold(processor);

            send(a, "a1");
            awaitOutputs(processor, "a1");
            assertThat(log.lines("may not read the topics [" + b + "]")).isNotEmpty();

            setReadable(b, true);
            awaitOutputs(processor, "a1", "b1");
        }
    }

    @Test
    void theOutputsOfATopicThatIsForbiddenDuringItsTransformWaitInMemory() {
        setReadable(a, true);
        setReadable(b, true);
        CountDownLatch reached = new CountDownLatch(1);
        CountDownLatch released = new CountDownLatch(1);
        ExactlyOnceProcessor processor = start(withLongTimeouts(settings(topics, Protocol.CLASSIC))
                .on(tenants, topics.copyHeldAt("b1", reached, released)));
        send(b, "b1");
        await(reached);

        setReadable(b, false);
        released.countDown();
        send(a, "a1");

        awaitHold(processor);
        awaitOutputs(processor, "a1");
        setReadable(b, true);
        awaitOutputs(processor, "a1", "b1");
    }

    @Test
    void theProcessorStopsIfItMayReadNoTopic() {
        send(a, "a1");
        ProcessorBuilder<ExactlyOnceProcessor> builder = settings(topics, Protocol.CLASSIC);

        StopReason reason = awaitStop(start(builder.on(tenants, topics.copy())));

        assertThat(reason.kind()).isEqualTo(StopReason.Kind.CONFIGURATION);
        assertThat(reason.message()).containsAnyOf(a, b);
    }

    private void awaitHold(ExactlyOnceProcessor processor) {
        whileRunning(
                processor,
                () -> processor.status().stream()
                        .filter(status ->
                                status.waiting() != null && status.waiting().reason() == WaitReason.NOT_AUTHORIZED)
                        .map(status -> status.partition().topic())
                        .toList()
                        .equals(List.of(b, b)));
    }

    private void setReadable(String topic, boolean readable) {
        AclBinding acl = acl(TOPIC, topic, READ);
        if (readable) {
            get(probe().admin().createAcls(List.of(acl)).all());
        } else {
            get(probe().admin().deleteAcls(List.of(acl.toFilter())).all());
        }
        try (Admin user = Admin.create(target().clientConfig())) {
            var withAcls = new DescribeTopicsOptions().includeAuthorizedOperations(true);
            ClusterProbe.eventually("the change of the ACL")
                    .ignoreExceptions()
                    .until(() -> readable
                            == user.describeTopics(Set.of(topic), withAcls)
                                    .allTopicNames()
                                    .get()
                                    .get(topic)
                                    .authorizedOperations()
                                    .contains(READ));
        }
    }

    private AclBinding acl(ResourceType type, String prefix, AclOperation operation) {
        return new AclBinding(
                new ResourcePattern(type, prefix, PatternType.PREFIXED),
                new AccessControlEntry(target().principal().orElseThrow(), "*", operation, AclPermissionType.ALLOW));
    }

    private void send(String topic, String value) {
        append(topics, List.of(new ProducerRecord<>(topic, 0, value, value)));
    }

    private void awaitOutputs(ExactlyOnceProcessor processor, String... values) {
        whileRunning(processor, () -> probe().committedValues(topics.out()).containsAll(List.of(values)));
        assertThat(probe().committedValues(topics.out())).containsExactlyInAnyOrder(values);
    }
}
