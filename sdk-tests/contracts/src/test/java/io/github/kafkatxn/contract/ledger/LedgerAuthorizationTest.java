package io.github.kafkatxn.contract.ledger;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.ShareFixture;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.ShareProcessor;
import io.github.kafkatxn.processor.StopReason;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A processor needs Read, Write and Delete on its ledger topics. */
@OnCluster(value = REFERENCE, acls = true)
class LedgerAuthorizationTest extends ShareFixture {
    private static final List<AclOperation> NEEDED =
            List.of(AclOperation.READ, AclOperation.WRITE, AclOperation.DELETE);

    private ProcessorEvents events;

    @BeforeEach
    void forgetEvents() {
        events = new ProcessorEvents();
    }

    @Override
    protected boolean usesLedger() {
        return true;
    }

    @ParameterizedTest
    @EnumSource(names = {"READ", "WRITE", "DELETE"})
    void thePreflightCheckNamesAMissingPermission(AclOperation missing) {
        Topics topics = topicsWithout(missing);

        assertThat(create(copying(topics)).preflight(Duration.ofSeconds(60), List.of()))
                .filteredOn(problem -> problem.message().contains(ledger(topics).name())
                        && problem.message().contains("ACL"))
                .singleElement()
                .satisfies(problem -> assertThat(problem.message()).containsIgnoringCase(missing.name()));
    }

    @ParameterizedTest
    @EnumSource(names = {"READ", "WRITE"})
    void withoutReadOrWriteTheProcessorStopsBeforeItAcquiresARecord(AclOperation missing) {
        Topics topics = topicsWithout(missing);

        assertStopsWithoutADelivery(topics, missing, ledger(topics).name());
    }

    @Test
    void withoutWriteForTheDeadLettersTheProcessorStopsBeforeItAcquiresARecord() {
        Topics topics = topicsWithout(AclOperation.ALTER);
        acl(ResourceType.TOPIC, topics.deadLetters(), AclOperation.WRITE, AclPermissionType.DENY);

        assertStopsWithoutADelivery(topics, AclOperation.WRITE, topics.deadLetters());
    }

    private void assertStopsWithoutADelivery(Topics topics, AclOperation missing, String topic) {
        feed(topics, 0, 1);

        StopReason reason = awaitStop(start(copying(topics)));

        assertThat(reason.message()).contains("ACL " + missing, topic);
        assertThat(reason.kind()).as(reason.message()).isEqualTo(StopReason.Kind.CONFIGURATION);
        consume(topics, record -> assertThat(record.deliveryCount()).contains((short) 1), 1);
    }

    @Test
    @Tag("exhaustive")
    void withoutDeleteTheProcessorWarnsAndContinues() {
        Topics topics = topicsWithout(AclOperation.DELETE);
        try (CapturedLog log = new CapturedLog()) {
            ShareProcessor processor = start(copying(topics));
            eventually("a warning").until(() -> {
                feed(topics, 0, 1);
                return !log.lines("Allow Read, Write and Delete").isEmpty();
            });
            awaitAcknowledged(processor, topics);
        }
        assertEachOnceInAnyOrder(topics);
    }

    @Test
    void withoutAlterTheRecordsOfANewPartitionWaitForTheOperator() {
        Topics topics = topicsWithout(AclOperation.ALTER);
        feed(topics, 0, 1);
        ShareProcessor processor = start(copying(topics));
        awaitAcknowledged(processor, topics);
        try (CapturedLog log = new CapturedLog()) {
            addPartition(topics.in());
            feed(topics, 1, 1);
            whileRunning(
                    processor, () -> !log.lines("It waits until you add them").isEmpty());
        }
        assertThat(events.processed()).isEqualTo(1);

        addPartition(ledger(topics).name());

        whileRunning(processor, () -> events.processed() == 2);
        assertEachOnceInAnyOrder(topics);
    }

    private void addPartition(String topic) {
        get(probe().admin()
                .createPartitions(Map.of(topic, NewPartitions.increaseTo(2)))
                .all());
        probe().awaitLeaders(topic, 2);
    }

    private ProcessorBuilder<ShareProcessor> copying(Topics topics) {
        return withLongTimeouts(settings(topics)).listener(events).on(topics.input(), topics.copy());
    }

    private Topics topicsWithout(AclOperation missing) {
        Topics topics = shareTopics(1);
        allow(ResourceType.TOPIC, topics.in(), AclOperation.READ);
        allow(ResourceType.TOPIC, topics.out(), AclOperation.WRITE);
        allow(ResourceType.TOPIC, topics.deadLetters(), AclOperation.WRITE);
        allow(ResourceType.GROUP, topics.group(), AclOperation.READ);
        allow(ResourceType.TRANSACTIONAL_ID, topics.group(), AclOperation.WRITE);
        NEEDED.stream()
                .filter(operation -> operation != missing)
                .forEach(operation -> allow(ResourceType.TOPIC, ledger(topics).prefix(), operation));
        return topics;
    }

    private void allow(ResourceType type, String prefix, AclOperation operation) {
        acl(type, prefix, operation, AclPermissionType.ALLOW);
    }

    private void acl(ResourceType type, String prefix, AclOperation operation, AclPermissionType permission) {
        AclBinding binding = new AclBinding(
                new ResourcePattern(type, prefix, PatternType.PREFIXED),
                new AccessControlEntry(target().principal().orElseThrow(), "*", operation, permission));
        get(probe().admin().createAcls(List.of(binding)).all());
    }
}
