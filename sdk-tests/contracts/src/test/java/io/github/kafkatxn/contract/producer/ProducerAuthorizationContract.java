package io.github.kafkatxn.contract.producer;

import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.Calls.failure;
import static io.github.kafkatxn.contract.support.Calls.groupMetadata;
import static io.github.kafkatxn.contract.support.Calls.retry;
import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.acl.AclOperation.WRITE;
import static org.apache.kafka.common.resource.ResourceType.GROUP;
import static org.apache.kafka.common.resource.ResourceType.TOPIC;
import static org.apache.kafka.common.resource.ResourceType.TRANSACTIONAL_ID;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.github.kafkatxn.contract.support.Acls;
import io.github.kafkatxn.contract.support.ProducerFixture;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.ErrorCategory;
import io.github.kafkatxn.result.NoCheckpointException;
import io.github.kafkatxn.result.TxnError;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * If a permission is missing, the call that needs it fails with {@code STOP}, and no transaction stays open. Once the
 * permission exists, the transactional id can be used. No test grants IdempotentWrite on the cluster, because
 * transactions do not need it.
 */
abstract class ProducerAuthorizationContract extends ProducerFixture {
    private Acls acls;
    private String out;
    private String id;

    @BeforeEach
    void allowWritesToTheOutputTopic() {
        assumeTrue(target().principal().isPresent(), "the target has no ACLs");
        acls = new Acls(
                probe().admin(), target().clientConfig(), target().principal().orElseThrow());
        out = topic("out");
        id = unique("id");
        acls.grant(TOPIC, out, WRITE);
    }

    @AfterEach
    void closeAcls() {
        acls.close();
    }

    @Test
    void initNeedsWriteOnTheTransactionalId() {
        TransactionalProducer<String, String> producer = create(settingsWithId());

        TxnError error = error(producer.init());

        assertRefusedId(error);
        acls.grant(TRANSACTIONAL_ID, id, WRITE);
        assertCommits(recreate(producer), "a");
    }

    @Test
    void commitNeedsWriteOnTheTransactionalId() {
        acls.grant(TRANSACTIONAL_ID, id, WRITE);
        TransactionalProducer<String, String> producer = ready(settingsWithId());
        Transaction<String, String> transaction = beginWithRecord(producer, out, "a");
        acls.revoke(TRANSACTIONAL_ID, id, WRITE);

        TxnError error = error(transaction.commit());

        assertRefusedId(error);
        acls.grant(TRANSACTIONAL_ID, id, WRITE);
        TransactionalProducer<String, String> next = recreate(producer);
        assertThat(probe().committedValues(out)).isEmpty();
        assertCommits(next, "b");
    }

    @Test
    void sendNeedsWriteOnTheTopic() {
        acls.grant(TRANSACTIONAL_ID, id, WRITE);
        String denied = topic("denied");
        TransactionalProducer<String, String> producer = ready(settingsWithId());
        Transaction<String, String> transaction = beginWithRecord(producer, out, "a");

        assertThat(failure(transaction.send(new ProducerRecord<>(denied, "b")))).isPresent();
        TxnError error = error(transaction.commit());

        assertMissingPermission(error);
        assertThat(error.message()).contains(denied);
        assertThat(transaction.abort().isSuccess()).isTrue();
        assertThat(probe().committedValues(out)).isEmpty();
        acls.grant(TOPIC, denied, WRITE);
        assertCommits(producer, "c");
        assertThat(probe().committedValues(denied)).isEmpty();
    }

    /**
     * The permission is revoked after the first record, so that the broker rejects the next record and not the metadata
     * request.
     */
    @Test
    void sendFailsAfterWriteOnTheTopicWasRevoked() {
        acls.grant(TRANSACTIONAL_ID, id, WRITE);
        String denied = topic("denied");
        acls.grant(TOPIC, denied, WRITE);
        TransactionalProducer<String, String> producer = ready(settingsWithId());
        Transaction<String, String> transaction = beginWithRecord(producer, denied, "a");
        acls.revoke(TOPIC, denied, WRITE);

        assertThat(failure(transaction.send(new ProducerRecord<>(denied, "b")))).isPresent();
        TxnError error = error(transaction.commit());

        assertMissingPermission(error);
        assertThat(transaction.abort().isSuccess()).isTrue();
        assertThat(probe().committedValues(denied)).isEmpty();
        assertCommits(producer, "c");
    }

    @Test
    void offsetsNeedReadOnTheGroup() {
        acls.grant(TRANSACTIONAL_ID, id, WRITE);
        TopicPartition in = new TopicPartition(topic("in"), 0);
        acls.grant(TOPIC, in.topic(), READ);
        String group = unique("group");

        TransactionalProducer<String, String> producer = assertOffsetsAreRejected(in, group);

        acls.grant(GROUP, group, READ);
        assertOffsetsAreCommitted(producer, in, group);
    }

    /** The principal may describe the input topic but not read it, so the broker rejects the offsets. */
    @Test
    void offsetsNeedReadOnTheInputTopic() {
        acls.grant(TRANSACTIONAL_ID, id, WRITE);
        TopicPartition in = new TopicPartition(topic("in"), 0);
        String group = unique("group");
        acls.grant(GROUP, group, READ);
        acls.grant(TOPIC, in.topic(), DESCRIBE);

        TransactionalProducer<String, String> producer = assertOffsetsAreRejected(in, group);

        acls.revoke(TOPIC, in.topic(), DESCRIBE);
        acls.grant(TOPIC, in.topic(), READ);
        assertOffsetsAreCommitted(producer, in, group);
    }

    @Test
    void checkpointsNeedDescribeConfigsWriteAndReadOnTheirTopic() {
        acls.grant(TRANSACTIONAL_ID, id, WRITE);
        TopicPartition checkpoints = CheckpointContract.compactedTopic(probe());
        List<AclOperation> needed = List.of(READ, WRITE, AclOperation.DESCRIBE_CONFIGS);
        needed.forEach(operation -> acls.grant(TOPIC, checkpoints.topic(), operation));
        TransactionalProducer<String, String> first = ready(settingsWithId());
        eventually("all three ACLs")
                .until(() -> error(first.lastCheckpoint(checkpoints)).cause() instanceof NoCheckpointException);
        Transaction<String, String> transaction = beginWithRecord(first, out, "a");
        transaction.checkpoint(null, "1");
        transaction.commit().orElseThrow();
        assertThat(recreate(first).lastCheckpoint(checkpoints).orElseThrow()).isEqualTo("1");

        for (AclOperation lacking : needed) {
            TopicPartition denied = CheckpointContract.compactedTopic(probe());
            needed.stream()
                    .filter(operation -> operation != lacking)
                    .forEach(operation -> acls.grant(TOPIC, denied.topic(), operation));
            TransactionalProducer<String, String> producer = ready(settingsWithId());
            TxnError error = error(retry(() -> producer.lastCheckpoint(denied)));

            assertMissingPermission(error);
            assertThat(error.nextStep()).as("without " + lacking).contains("Read, Write and DescribeConfigs");
        }
    }

    private TransactionalProducer<String, String> assertOffsetsAreRejected(TopicPartition in, String group) {
        TransactionalProducer<String, String> producer = ready(settingsWithId());
        Transaction<String, String> transaction = beginWithRecord(producer, out, "a");

        TxnError error = error(transaction.sendOffsetsToTransaction(
                Map.of(in, new OffsetAndMetadata(5)), groupMetadata(group, -1, "")));

        assertMissingPermission(error);
        assertThat(error(transaction.commit())).as("commit after that").isEqualTo(error);
        TransactionalProducer<String, String> next = recover(producer, transaction, error);
        assertThat(probe().committedValues(out)).isEmpty();
        return next;
    }

    private void assertOffsetsAreCommitted(
            TransactionalProducer<String, String> producer, TopicPartition in, String group) {
        Transaction<String, String> transaction = producer.beginTransaction().orElseThrow();
        transaction
                .sendOffsetsToTransaction(Map.of(in, new OffsetAndMetadata(5)), groupMetadata(group, -1, ""))
                .orElseThrow();
        transaction.commit().orElseThrow();
        probe().awaitCommittedOffset(group, in, 5);
    }

    private void assertCommits(TransactionalProducer<String, String> producer, String value) {
        commitRecord(producer, out, value);
        assertThat(probe().committedValues(out)).containsExactly(value);
    }

    /** The application has chosen the id, so an ACL for exactly that id is enough. */
    private void assertRefusedId(TxnError error) {
        assertMissingPermission(error);
        assertThat(error.description()).contains(id).doesNotContain("PREFIXED");
    }

    private static void assertMissingPermission(TxnError error) {
        assertThat(error.action()).as(error.message()).isEqualTo(Action.STOP);
        assertThat(error.category()).isEqualTo(ErrorCategory.INVALID_CONFIGURATION);
    }

    private ProducerSettings.Builder settingsWithId() {
        return settings().transactionalId(id);
    }
}
