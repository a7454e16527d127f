package io.github.kafkatxn.contract.producer;

import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.ProducerFixture;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The group coordinator rejects the offsets of a consumer whose group metadata is out of date. The producer can abort
 * and begin the next transaction.
 */
abstract class StaleGroupMetadataContract extends ProducerFixture {
    private final List<KafkaConsumer<String, String>> consumers = new ArrayList<>();

    @AfterEach
    void closeConsumers() {
        consumers.forEach(KafkaConsumer::close);
        consumers.clear();
    }

    @ParameterizedTest
    @CsvSource({"classic, ", "consumer, ", "classic, i", "consumer, i"})
    void offsetsOfAMemberAreCommitted(String protocol, @Nullable String instanceId) {
        String in = topic("in");
        String group = unique("group");
        Map<String, Object> instance = instanceId == null ? Map.of() : Map.of("group.instance.id", instanceId);
        KafkaConsumer<String, String> member = join(protocol, group, in, instance);
        assertThat(member.groupMetadata().groupInstanceId()).isEqualTo(Optional.ofNullable(instanceId));
        TransactionalProducer<String, String> producer = ready(settings());
        Transaction<String, String> transaction = producer.beginTransaction().orElseThrow();

        transaction
                .sendOffsetsToTransaction(offsets(in), member.groupMetadata())
                .orElseThrow();
        transaction.commit().orElseThrow();

        probe().awaitCommittedOffset(group, new TopicPartition(in, 0), 5);
    }

    /** The group has rebalanced after the poll, so the generation is too old. */
    @Test
    void offsetsOfAnOldGenerationAreRejected() {
        String in = topic("in");
        String group = unique("group");
        KafkaConsumer<String, String> member = join("classic", group, in, Map.of());
        ConsumerGroupMetadata old = member.groupMetadata();
        member.enforceRebalance();
        pollUntil(member, () -> member.groupMetadata().generationId() > old.generationId());

        assertOffsetsAreRejected(group, in, old, Action.ABORT_AND_REPLAY);
    }

    /** The member has left the group before its offsets are sent. */
    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void offsetsOfAMemberThatHasLeftAreRejected(String protocol) {
        String in = topic("in");
        String group = unique("group");
        KafkaConsumer<String, String> stays = join(protocol, group, in, Map.of());
        KafkaConsumer<String, String> leaves = join(protocol, group, topic("other"), Map.of());
        ConsumerGroupMetadata old = leaves.groupMetadata();
        consumers.remove(leaves);
        leaves.close();
        pollUntil(stays, () -> !stays.assignment().isEmpty());

        assertOffsetsAreRejected(group, in, old, Action.ABORT_AND_REPLAY);
    }

    /** With the consumer protocol, the member epoch is older than the assignment of the partition. */
    @Test
    void offsetsOfAnOldMemberEpochAreRejected() {
        String in = topic("in");
        String group = unique("group");
        KafkaConsumer<String, String> member = join("consumer", group, topic("other"), Map.of());
        ConsumerGroupMetadata old = member.groupMetadata();
        member.subscribe(List.of(in));
        pollUntil(member, () -> member.assignment().equals(Set.of(new TopicPartition(in, 0))));

        assertOffsetsAreRejected(group, in, old, Action.ABORT_AND_REPLAY);
    }

    /**
     * Another member has joined with the same {@code group.instance.id}. The first consumer can no longer be used, but
     * the producer can.
     */
    @Test
    void offsetsOfAReplacedStaticMemberStop() {
        String in = topic("in");
        String group = unique("group");
        Map<String, Object> instance = Map.of("group.instance.id", "i");
        KafkaConsumer<String, String> first = join("classic", group, in, instance);
        ConsumerGroupMetadata old = first.groupMetadata();
        // A poll of the replaced member would throw. A static member stays in its group when it is closed.
        consumers.remove(first);
        first.close();
        join("classic", group, in, instance);

        assertOffsetsAreRejected(group, in, old, Action.STOP);
    }

    private void assertOffsetsAreRejected(String group, String in, ConsumerGroupMetadata metadata, Action action) {
        String out = topic("out");
        TransactionalProducer<String, String> producer = ready(settings());
        Transaction<String, String> transaction = beginWithRecord(producer, out, "a");

        TxnError error = error(transaction.sendOffsetsToTransaction(offsets(in), metadata));

        assertThat(error.action()).as(error.message()).isEqualTo(action);
        assertThat(error(transaction.commit())).as("commit after that").isEqualTo(error);
        assertThat(transaction.abort().isSuccess()).isTrue();
        assertCanCommit(producer);
        assertThat(probe().committedValues(out)).isEmpty();
        assertThat(probe().committedOffset(group, new TopicPartition(in, 0))).isEmpty();
    }

    private static Map<TopicPartition, OffsetAndMetadata> offsets(String topic) {
        return Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(5));
    }

    private KafkaConsumer<String, String> join(String protocol, String group, String topic, Map<String, Object> more) {
        Map<String, Object> config = new HashMap<>(target().clientConfig());
        config.put("group.id", group);
        config.put("group.protocol", groupProtocol(protocol));
        config.put("enable.auto.commit", false);
        config.put("fetch.max.wait.ms", 20);
        if (protocol.equals("classic")) {
            config.put("heartbeat.interval.ms", 300);
        }
        config.putAll(more);
        var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        consumers.add(consumer);
        consumer.subscribe(List.of(topic));
        pollUntil(consumer, () -> consumer.assignment().contains(new TopicPartition(topic, 0)));
        return consumer;
    }

    /** All members poll, because a rebalance waits for each of them. */
    private void pollUntil(KafkaConsumer<String, String> consumer, Callable<Boolean> condition) {
        assertThat(consumers).contains(consumer);
        eventually("progress of the group").pollInSameThread().until(() -> {
            consumers.forEach(member -> member.poll(Duration.ofMillis(10)));
            return condition.call();
        });
    }
}
