package io.github.kafkatxn.contract.processor;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.StopReason.Kind;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * If a permission is missing, the processor stops and names the resource. Once the permission exists, the next instance
 * processes all records. Needs a target with ACLs.
 */
abstract class ProcessorAuthorizationContract extends ProcessorFixture {

    /** A permission that a processor needs. */
    enum Permission {
        /** To fetch records. */
        READ_INPUT(ResourceType.TOPIC, AclOperation.READ),
        /** To send outputs. */
        WRITE_OUTPUT(ResourceType.TOPIC, AclOperation.WRITE),
        /** To write dead letters. */
        WRITE_DEAD_LETTERS(ResourceType.TOPIC, AclOperation.WRITE),
        /** To join the group and to commit offsets. */
        READ_GROUP(ResourceType.GROUP, AclOperation.READ),
        /** To use transactions. */
        WRITE_TRANSACTIONAL_ID(ResourceType.TRANSACTIONAL_ID, AclOperation.WRITE);

        private final ResourceType type;
        private final AclOperation operation;

        Permission(ResourceType type, AclOperation operation) {
            this.type = type;
            this.operation = operation;
        }

        private String name(Topics topics) {
            return switch (this) {
                case READ_INPUT -> topics.in();
                case WRITE_OUTPUT -> topics.out();
                case WRITE_DEAD_LETTERS -> topics.deadLetters();
                case READ_GROUP, WRITE_TRANSACTIONAL_ID -> topics.group();
            };
        }
    }

    @ParameterizedTest
    @EnumSource
    void aMissingPermissionIsNamed(Permission missing) {
        Topics topics = topics(1);
        feed(topics, 0, 10);
        Stream.of(Permission.values())
                .filter(permission -> permission != missing)
                .forEach(permission -> grant(permission, topics));

        StopReason reason = awaitStop(start(settings(topics, Protocol.CONSUMER).on(topics.input(), topics.copy())));

        assertThat(reason.kind()).as(reason.message()).isEqualTo(Kind.CONFIGURATION);
        assertThat(reason.message()).contains(missing.name(topics)).doesNotContain("close the producer");
        // Without the slash, the ACL would also cover the ids of each group whose name begins with this one.
        assertThat(reason.message().contains(topics.group() + "/ with the pattern type PREFIXED"))
                .isEqualTo(missing == Permission.WRITE_TRANSACTIONAL_ID);
        grant(missing, topics);
        start(settings(topics, Protocol.CONSUMER).on(topics.input(), topics.copy()));
        assertExactlyOnce(topics);
    }

    /** The permission is revoked during a transform, so the brokers reject its output or its offset. */
    @ParameterizedTest
    @EnumSource(names = {"READ_INPUT", "WRITE_OUTPUT", "READ_GROUP"})
    @Tag("exhaustive")
    void aRevokedPermissionIsNamed(Permission revoked) {
        Topics topics = topics(1);
        feed(topics, 0, 10);
        Stream.of(Permission.values()).forEach(permission -> grant(permission, topics));
        CountDownLatch transforming = new CountDownLatch(1);
        CountDownLatch revocation = new CountDownLatch(1);

        ExactlyOnceProcessor processor = start(settings(topics, Protocol.CONSUMER)
                .giveUpAfter(Duration.ofSeconds(5))
                .on(topics.input(), topics.copyHeldAt("0:0005", transforming, revocation)));
        await(transforming);
        revoke(revoked, topics);
        revocation.countDown();
        StopReason reason = awaitStop(processor);

        assertThat(reason.kind()).as(reason.message()).isEqualTo(Kind.CONFIGURATION);
        assertThat(reason.message()).contains(revoked.name(topics));
        grant(revoked, topics);
        start(settings(topics, Protocol.CONSUMER).on(topics.input(), topics.copy()));
        assertExactlyOnce(topics);
    }

    /** The brokers allow 15 minutes by default. */
    @Test
    void aTooLongTransactionTimeoutIsNamed() {
        Topics topics = topics(1);
        Stream.of(Permission.values()).forEach(permission -> grant(permission, topics));

        StopReason reason = awaitStop(start(settings(topics, Protocol.CONSUMER)
                .producerProperty("transaction.timeout.ms", 16 * 60_000)
                .on(topics.input(), topics.copy())));

        assertThat(reason.kind()).isEqualTo(Kind.CONFIGURATION);
        assertThat(reason.message()).contains("transaction.timeout.ms", "transaction.max.timeout.ms");
    }

    private void grant(Permission permission, Topics topics) {
        List<AclBinding> acls = List.of(
                binding(permission, permission.operation, topics), binding(permission, AclOperation.DESCRIBE, topics));
        get(probe().admin().createAcls(acls).all());
        eventually("the permission").until(() -> acls.stream().allMatch(this::isApplied));
    }

    private void revoke(Permission permission, Topics topics) {
        AclBinding acl = binding(permission, permission.operation, topics);
        get(probe().admin().deleteAcls(List.of(acl.toFilter())).all());
        eventually("the loss of the permission").until(() -> !isApplied(acl));
    }

    /** The controller confirms a change before the brokers apply it. */
    private boolean isApplied(AclBinding acl) {
        return !get(probe().admin().describeAcls(acl.toFilter()).values()).isEmpty();
    }

    private AclBinding binding(Permission permission, AclOperation operation, Topics topics) {
        assumeTrue(target().principal().isPresent(), "the target has no ACLs");
        // Transactional ids begin with the group id.
        PatternType pattern =
                permission == Permission.WRITE_TRANSACTIONAL_ID ? PatternType.PREFIXED : PatternType.LITERAL;
        return new AclBinding(
                new ResourcePattern(permission.type, permission.name(topics), pattern),
                new AccessControlEntry(target().principal().orElseThrow(), "*", operation, AclPermissionType.ALLOW));
    }
}
