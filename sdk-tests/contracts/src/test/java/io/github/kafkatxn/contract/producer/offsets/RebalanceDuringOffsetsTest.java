package io.github.kafkatxn.contract.producer.offsets;

import static io.github.kafkatxn.contract.producer.offsets.OffsetsFixture.IN;
import static io.github.kafkatxn.contract.producer.offsets.OffsetsFixture.IN_1;
import static io.github.kafkatxn.contract.producer.offsets.OffsetsFixture.offsets;
import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.errors.IllegalGenerationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The group of a consumer that polls on another thread rebalances while a transaction sends its offsets. */
@Timeout(180)
@WithKafka
@Tag("exhaustive")
class RebalanceDuringOffsetsTest {

    /** The consumer learns its new generation only after the coordinator has rejected the old one. */
    @Test
    void offsetsAreSentAgainWithTheNewGeneration(ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster);
                KafkaConsumer<String, String> member = classicMember(cluster)) {
            ConsumerGroupMetadata old = member.groupMetadata();
            member.enforceRebalance();
            poll(member, () -> member.groupMetadata().generationId() > old.generationId());
            AtomicReference<ConsumerGroupMetadata> present = new AtomicReference<>(old);
            fixture.whenRetried(() -> present.set(member.groupMetadata()));

            Transaction<String, String> transaction = fixture.begin();
            transaction
                    .sendOffsetsToTransaction(offsets(5, IN, IN_1), () -> Optional.ofNullable(present.get()), Map.of())
                    .orElseThrow();
            transaction.commit().orElseThrow();

            assertThat(fixture.committed(IN)).isEqualTo(5);
            assertThat(fixture.commits()).hasSize(2);
            assertThat(fixture.retries()).singleElement().isInstanceOf(IllegalGenerationException.class);
        }
    }

    /** A rejected generation or epoch is not sent again: the call waits until the group metadata has changed. */
    @ParameterizedTest
    @EnumSource(names = {"ILLEGAL_GENERATION", "STALE_MEMBER_EPOCH"})
    void theCallWaitsForNewGroupMetadata(Errors rejection, ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster)) {
            cluster.faults().on(ApiKey.TXN_OFFSET_COMMIT).answerWith(rejection);
            AtomicInteger calls = new AtomicInteger();
            Supplier<Optional<ConsumerGroupMetadata>> changesOnFifthCall =
                    () -> Optional.of(calls.incrementAndGet() < 5 ? group("old") : OffsetsFixture.group());

            Transaction<String, String> transaction = fixture.begin();
            transaction
                    .sendOffsetsToTransaction(offsets(5, IN), changesOnFifthCall, Map.of())
                    .orElseThrow();
            transaction.commit().orElseThrow();

            assertThat(fixture.commits()).hasSize(2);
            assertThat(fixture.committed(IN)).isEqualTo(5);
        }
    }

    @Test
    void duringARebalanceTheSameGroupMetadataIsSentAgain(ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster)) {
            cluster.faults().on(ApiKey.TXN_OFFSET_COMMIT).times(3).answerWith(Errors.REBALANCE_IN_PROGRESS);

            Transaction<String, String> transaction = fixture.begin();
            transaction
                    .sendOffsetsToTransaction(offsets(5, IN), () -> Optional.of(OffsetsFixture.group()), Map.of())
                    .orElseThrow();
            transaction.commit().orElseThrow();

            assertThat(fixture.commits()).hasSize(4);
            assertThat(fixture.committed(IN)).isEqualTo(5);
        }
    }

    @Test
    void aMemberThatLosesItsPartitionsAborts(ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster)) {
            FaultRule rejected = cluster.faults().on(ApiKey.TXN_OFFSET_COMMIT).answerWith(Errors.ILLEGAL_GENERATION);
            Supplier<Optional<ConsumerGroupMetadata>> lostAfterRejection =
                    () -> rejected.hits() == 0 ? Optional.of(OffsetsFixture.group()) : Optional.empty();

            Transaction<String, String> transaction = fixture.begin();
            TxnError error = transaction
                    .sendOffsetsToTransaction(offsets(5, IN, IN_1), lostAfterRejection, Map.of())
                    .error()
                    .orElseThrow();

            assertThat(error.action()).isEqualTo(Action.ABORT_AND_REPLAY);
            assertThat(error.cause()).isInstanceOf(CommitFailedException.class);
            assertThat(error.message()).contains("in-0", "in-1");
            assertThat(error.partitions()).containsOnlyKeys(IN, IN_1);
            fixture.assertAbortKeepsProducerUsable(transaction);
        }
    }

    /** The coordinator does not know the transaction, so the abort has nothing to end there. */
    @Test
    void aMemberThatHasLostItsPartitionsSendsNothing(ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster)) {
            Transaction<String, String> transaction = fixture.begin();
            TxnError error = transaction
                    .sendOffsetsToTransaction(offsets(5, IN), Optional::empty, Map.of())
                    .error()
                    .orElseThrow();

            assertThat(error.action()).isEqualTo(Action.ABORT_AND_REPLAY);
            assertThat(fixture.commits()).isEmpty();
            fixture.assertAbortKeepsProducerUsable(transaction);
        }
    }

    @Test
    void groupMetadataThatStaysOutOfDateAbortsAtTheDeadline(ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster, Duration.ofSeconds(1))) {
            cluster.faults().on(ApiKey.TXN_OFFSET_COMMIT).answerWith(Errors.ILLEGAL_GENERATION);

            Transaction<String, String> transaction = fixture.begin();
            TxnError error = transaction
                    .sendOffsetsToTransaction(offsets(5, IN), () -> Optional.of(OffsetsFixture.group()), Map.of())
                    .error()
                    .orElseThrow();

            assertThat(error.action()).isEqualTo(Action.ABORT_AND_REPLAY);
            assertThat(error.cause())
                    .isInstanceOf(TimeoutException.class)
                    .hasCauseInstanceOf(IllegalGenerationException.class);
            assertThat(error.partitions()).containsOnlyKeys(IN);
            fixture.assertAbortKeepsProducerUsable(transaction);
        }
    }

    @Test
    void closingTheProducerEndsTheWait(ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster, Duration.ofSeconds(30))) {
            FaultRule rejected = cluster.faults().on(ApiKey.TXN_OFFSET_COMMIT).answerWith(Errors.ILLEGAL_GENERATION);
            Transaction<String, String> transaction = fixture.begin();
            CompletableFuture<Void> closed = CompletableFuture.runAsync(
                    () -> {
                        rejected.awaitHit();
                        fixture.producer.close();
                    },
                    OWN_THREAD);

            TxnError error = transaction
                    .sendOffsetsToTransaction(offsets(5, IN), () -> Optional.of(OffsetsFixture.group()), Map.of())
                    .error()
                    .orElseThrow();

            closed.join();
            assertThat(error.action()).isEqualTo(Action.RECREATE);
            assertThat(error.message()).contains("closed");
        }
    }

    /** {@code KafkaProducer} sends the offsets here, and cannot send rejected ones again. */
    @Test
    @WithKafka(transactionVersion = 1)
    void underTransactionVersion1ARejectionAborts(ReferenceCluster cluster) {
        try (OffsetsFixture fixture = new OffsetsFixture(cluster)) {
            cluster.faults().on(ApiKey.TXN_OFFSET_COMMIT).answerWith(Errors.ILLEGAL_GENERATION);
            AtomicInteger calls = new AtomicInteger();

            Transaction<String, String> transaction = fixture.begin();
            TxnError error = transaction
                    .sendOffsetsToTransaction(
                            offsets(5, IN),
                            () -> {
                                calls.incrementAndGet();
                                return Optional.of(OffsetsFixture.group());
                            },
                            Map.of())
                    .error()
                    .orElseThrow();

            assertThat(error.action()).isEqualTo(Action.ABORT_AND_REPLAY);
            assertThat(calls).hasValue(1);
            fixture.assertAbortKeepsProducerUsable(transaction);
        }
    }

    /** Differs from {@link OffsetsFixture#group()}, and is accepted as well. */
    @SuppressWarnings("removal") // The only way to get group metadata without a consumer.
    private static ConsumerGroupMetadata group(String instanceId) {
        return new ConsumerGroupMetadata(OffsetsFixture.GROUP, -1, "", Optional.of(instanceId));
    }

    private static KafkaConsumer<String, String> classicMember(ReferenceCluster cluster) {
        Map<String, Object> config = Map.of(
                "bootstrap.servers",
                cluster.bootstrapServers(),
                "group.id",
                OffsetsFixture.GROUP,
                "enable.auto.commit",
                false);
        KafkaConsumer<String, String> member =
                new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        member.subscribe(List.of("in"));
        poll(member, () -> member.assignment().size() == 2);
        return member;
    }

    private static void poll(KafkaConsumer<String, String> member, Supplier<Boolean> until) {
        Awaitility.await().atMost(Duration.ofSeconds(60)).pollInSameThread().until(() -> {
            member.poll(Duration.ofMillis(10));
            return until.get();
        });
    }
}
