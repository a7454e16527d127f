package io.github.kafkatxn.contract.producer;

import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.Calls.retry;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProducerFixture;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionListener;
import io.github.kafkatxn.producer.TransactionStats;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.NoCheckpointException;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.serialization.LongSerializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Mistakes and faults around checkpoints, each beside the right program. A person has written the checkpoint "0". */
@OnCluster(REFERENCE)
class CheckpointRulesTest extends ProducerFixture {
    private TopicPartition checkpoints;
    private String out;
    private String id;
    private TransactionalProducer<String, String> producer;

    @BeforeEach
    void readTheFirstCheckpoint() {
        checkpoints = CheckpointContract.compactedTopic(probe());
        out = topic("out");
        id = unique("id");
        cluster().produce(checkpoints.topic(), id, "0");
        restart(settings());
        assertThat(last().orElseThrow()).isEqualTo("0");
    }

    @Test
    void anImportLearnsThatAWatchdogHasRecreatedItsProducer() {
        commit("0", "1").orElseThrow();
        CompletableFuture.runAsync(() -> recreate(producer), OWN_THREAD).join();

        assertThat(error(producer.beginTransaction()).nextStep()).contains("call recreate()", "lastCheckpoint");

        recreate(producer);
        commit(last().orElseThrow(), "2").orElseThrow();
        assertThat(probe().committedValues(out)).containsExactly("1", "2");
    }

    @Test
    void anImportMayLeaveRecreateToAnotherThread() {
        CompletableFuture.runAsync(() -> recreate(producer), OWN_THREAD).join();

        commit(last().orElseThrow(), "1").orElseThrow();

        assertThat(probe().committedValues(out)).containsExactly("1");
    }

    @Test
    void afterADoubtOnlyTheStoredCheckpointContinues() {
        hideTheNextCommit();
        TxnError doubt = error(commit("0", "1"));
        producer = recreate(producer);

        assertThat(doubt.inDoubt()).isTrue();
        assertThat(doubt.nextStep()).contains("recreate()", "lastCheckpoint").doesNotContain("rewind", "offsets");
        assertStops(commit("0", "1"), "has not read its checkpoint");
        assertThat(last().orElseThrow()).isEqualTo("1");
        assertStops(commit("0", "1"), "begins at 0, but the last checkpoint is 1");
        commit("1", "2").orElseThrow();
        assertThat(probe().committedValues(out)).containsExactly("1", "2");
    }

    @Test
    void aDoubtWithoutOffsetsOrCheckpointsAdvisesASearchForTheRecords() {
        restart(settings());
        hideTheNextCommit();

        TxnError doubt = error(beginWithRecord(producer, out, "a").commit());

        assertThat(doubt.nextStep())
                .contains("look for the records", "checkpoint")
                .doesNotContain("rewind");
    }

    @Test
    void afterAnAbortTheSameRecordsMustComeAgain() {
        cluster().faults().on(ApiKey.PRODUCE).topic(out).answerWith(Errors.TRANSACTION_ABORTABLE);

        TxnError aborted = error(commit("0", "1"));

        assertThat(aborted.action()).isEqualTo(Action.ABORT_AND_REPLAY);
        assertThat(aborted.nextStep()).contains("lastCheckpoint").doesNotContain("rewind");
        assertStops(commit("1", "2"), "begins at 1");
        commit("0", "1").orElseThrow();
        assertThat(probe().committedValues(out)).containsExactly("1");
    }

    @Test
    void recordsNeedACheckpointAlsoWithASuccessorButAnEmptyTransactionDoesNot() {
        producer = recreate(producer);

        try (var transaction = beginWithRecord(producer, out, "a")) {
            assertStops(transaction.commit(), "records but no checkpoint");
        }
        assertThat(producer.beginTransaction().orElseThrow().commit().error()).isEmpty();
    }

    /** A paged source has no cursor after its last page, and the program keeps the old one. */
    @Test
    void recordsNeedANewCheckpoint() {
        assertStops(commit("0", "0"), "its checkpoint is still 0");
        try (var transaction = beginWithRecord(producer, out, "there and back")) {
            transaction.checkpoint("0", "1");
            transaction.checkpoint("1", "0");
            assertStops(transaction.commit(), "marks the end");
        }

        commit("0", "end").orElseThrow();
        assertThat(probe().committedValues(out)).containsExactly("end");
    }

    @Test
    void anEmptyPageMayKeepTheCheckpoint() {
        commitWithoutRecords("0", "0");
        try (var transaction = beginWithRecord(producer, out, "a")) {
            transaction.checkpoint("0", "1");
            transaction.checkpoint("1", "1");
            transaction.commit().orElseThrow();
        }

        producer = recreate(producer);
        assertThat(last().orElseThrow()).isEqualTo("1");
    }

    /** The read goes back in windows of 64, 128 and 256 records. Older checkpoints reach into the third one. */
    @Test
    void theLastCheckpointIsFoundBeforeManyAbortedOnes() {
        retry(beginWithCheckpoints(0, 200)::commit).orElseThrow();
        retry(beginWithCheckpoints(200, 280)::abort).orElseThrow();

        recreate(producer);

        assertThat(last().orElseThrow()).isEqualTo("200");
    }

    private Transaction<String, String> beginWithCheckpoints(int from, int to) {
        var transaction = producer.beginTransaction().orElseThrow();
        for (int i = from; i < to; i++) {
            transaction.checkpoint(Integer.toString(i), Integer.toString(i + 1));
        }
        retry(transaction::flush).orElseThrow();
        return transaction;
    }

    @Test
    void anInterruptFailsTheTransaction() {
        try (var transaction = beginWithRecord(producer, out, "only a part")) {
            Thread.currentThread().interrupt();
            transaction.checkpoint("0", "1");
            assertThat(Thread.interrupted()).isTrue();

            assertThat(transaction.commit().action()).contains(Action.ABORT_AND_REPLAY);
        }
    }

    @Test
    void aSecondFirstStartIsRefused() {
        assertStops(commit(null, "0"), "no first start");
    }

    @Test
    void aDeletedCheckpointIsAFirstStartOnlyForANewProgram() {
        cluster().produce(checkpoints.topic(), id, null);
        producer = recreate(producer);

        assertStops(last(), "was deleted while");
        assertStops(commit(null, "0"), "has not read");
        restart(settings());
        assertThat(error(last()).cause()).isInstanceOf(NoCheckpointException.class);
        commit(null, "0").orElseThrow();
    }

    @Test
    void aSecondPartitionIsRefusedAlsoToASuccessorButNotToAProducerOfItsOwn() {
        TopicPartition second = CheckpointContract.compactedTopic(probe());
        cluster().produce(second.topic(), id, "0");

        assertStops(producer.lastCheckpoint(second), "keeps its checkpoints in " + checkpoints);
        assertStops(commit("0", "1"), "has not read");
        producer = recreate(producer);
        assertStops(producer.lastCheckpoint(second), "keeps its checkpoints in " + checkpoints);
        commit(last().orElseThrow(), "1").orElseThrow();

        restart(settings());
        assertThat(retry(() -> producer.lastCheckpoint(second)).orElseThrow()).isEqualTo("0");
    }

    @Test
    void aMissingTopicOrPartitionIsNotCreatedAndCanBeCorrected() {
        restart(settings());

        assertStops(producer.lastCheckpoint(new TopicPartition(checkpoints.topic(), 1)), "does not exist");
        assertStops(producer.lastCheckpoint(new TopicPartition("missing", 0)), "--create --topic missing");
        assertThat(cluster().state().topics()).doesNotContain("missing");
        assertThat(last().orElseThrow()).isEqualTo("0");
    }

    @ParameterizedTest
    @ValueSource(strings = {"delete", "compact,delete"})
    void aTopicWithRetentionIsRefused(String policy) {
        probe().configure(ConfigResource.Type.TOPIC, checkpoints.topic(), Map.of("cleanup.policy", policy));
        producer = recreate(producer);

        assertStops(last(), "--add-config cleanup.policy=compact");
    }

    @Test
    void aLeaderThatLacksTheProbeGivesNoAnswer() {
        restart(withShortCallTimeout());
        FaultRule stale = cluster()
                .faults()
                .on(ApiKey.FETCH)
                .fromClients()
                .everyTime()
                .changeAnswer(
                        FetchResponseData.class,
                        answer -> answer.responses().stream()
                                .flatMap(topic -> topic.partitions().stream())
                                .forEach(partition -> partition
                                        .setHighWatermark(0)
                                        .setLastStableOffset(0)
                                        .setRecords(MemoryRecords.EMPTY)));

        TxnError error = error(producer.lastCheckpoint(checkpoints));
        stale.remove();

        assertThat(error.action()).isEqualTo(Action.RETRY_CALL);
        assertThat(error.message()).startsWith("lastCheckpoint failed").contains("call lastCheckpoint again");
        assertThat(last().orElseThrow()).isEqualTo("0");
    }

    @Test
    void anUnansweredAbortOfTheProbeAsksForANewProducer() {
        restart(withCallTimeout(Duration.ofSeconds(2)));
        FaultRule unanswered = cluster().faults().on(ApiKey.END_TXN).everyTime().dropBeforeHandling();

        TxnError error = error(last());
        unanswered.remove();

        assertThat(error.action()).isEqualTo(Action.RECREATE);
        assertThat(error.nextStep()).contains("recreate()", "lastCheckpoint").doesNotContain("abort");
        producer = recreate(producer);
        assertThat(last().orElseThrow()).isEqualTo("0");
    }

    @Test
    void listenersSeeTransactionsButNoProbeEvenIfItFails() {
        List<String> events = new ArrayList<>();
        restart(settings().listener(new TransactionListener() {
            @Override
            public void onBegin(String transactionalId) {
                events.add("begin");
            }

            @Override
            public void onEnd(
                    String transactionalId, Outcome outcome, TransactionStats stats, Optional<TxnError> error) {
                events.add(outcome + " " + stats.records());
            }
        }));
        cluster().faults().on(ApiKey.PRODUCE).topic(checkpoints.topic()).answerWith(Errors.TRANSACTION_ABORTABLE);

        assertThat(producer.lastCheckpoint(checkpoints).action()).contains(Action.RETRY_CALL);
        commit(last().orElseThrow(), "1").orElseThrow();

        assertThat(events).containsExactly("begin", "COMMITTED 1");
    }

    @ParameterizedTest
    @NullSource
    @ValueSource(strings = "\ud800")
    void aCheckpointThatWouldBeReadDifferentlyIsRefused(String next) {
        assertStops(commit("0", next), "valid text");
    }

    @Test
    void theSerializersOfTheApplicationAreNotAsked() {
        var numbers = closeAfterTest(TransactionalProducer.create(
                settings().transactionalId(id).build(), LongSerializer::new, LongSerializer::new));
        retry(numbers::init).orElseThrow();
        String last = numbers.lastCheckpoint(checkpoints).orElseThrow();

        var transaction = numbers.beginTransaction().orElseThrow();
        transaction.checkpoint(last, "");
        transaction.commit().orElseThrow();
        retry(numbers::recreate).orElseThrow();

        assertThat(numbers.lastCheckpoint(checkpoints).orElseThrow()).isEmpty();
    }

    @Test
    void anInterceptorMayAddHeadersButNotChangeTheCheckpoint() {
        restart(settings().property("interceptor.classes", AddsHeader.class.getName()));
        commit(last().orElseThrow(), "1").orElseThrow();

        restart(settings().property("interceptor.classes", MasksValues.class.getName()));

        assertStops(last(), "an interceptor has changed its record");
    }

    /** The next start would not find such a checkpoint, or would refuse it. */
    @ParameterizedTest
    @ValueSource(classes = {MasksKeys.class, ChoosesThePartition.class})
    void anInterceptorMayNotChangeTheKeyOrThePartition(Class<?> interceptor) {
        get(probe().admin()
                .createPartitions(Map.of(checkpoints.topic(), NewPartitions.increaseTo(2)))
                .all());
        probe().awaitLeaders(checkpoints.topic(), 2);

        restart(settings().property("interceptor.classes", interceptor.getName()));

        assertStops(last(), "an interceptor has changed its record");
    }

    @Test
    void theSampleOfVersion1IsReadAndWrittenButALaterVersionIsRefused() throws IOException {
        List<String> sample = Files.readAllLines(Path.of("src/test/resources/samples/checkpoint-1/record.txt"));
        String[] header = sample.get(0).split("=", 2);
        id = sample.get(1);
        restart(settings());
        store(header[0], header[1], sample.get(2));

        assertThat(last().orElseThrow()).isEqualTo(sample.get(2));
        commitWithoutRecords(sample.get(2), sample.get(2));
        var written = probe().committedRecords(checkpoints.topic()).get(2);
        assertThat(List.of(written.key(), written.value())).isEqualTo(sample.subList(1, 3));
        assertThat(written.headers()).containsExactly(new RecordHeader(header[0], header[1].getBytes(UTF_8)));

        store(header[0], "2", "later");
        producer = recreate(producer);
        assertStops(last(), "unknown format version 2");
    }

    private void store(String header, String version, String value) {
        var record = new ProducerRecord<>(checkpoints.topic(), id, value);
        record.headers().add(header, version.getBytes(UTF_8));
        try (var plain = new KafkaProducer<>(target().clientConfig(), new StringSerializer(), new StringSerializer())) {
            assertThat(plain.send(record)).succeedsWithin(Duration.ofMinutes(1));
        }
    }

    private void restart(ProducerSettings.Builder settings) {
        producer = ready(settings.transactionalId(id));
    }

    private TxnResult<String> last() {
        return retry(() -> producer.lastCheckpoint(checkpoints));
    }

    private TxnResult<?> commit(@Nullable String from, String next) {
        try (var transaction = producer.beginTransaction().orElseThrow()) {
            var _ = transaction.send(new ProducerRecord<>(out, next));
            transaction.checkpoint(from, next);
            return retry(transaction::commit);
        }
    }

    private void commitWithoutRecords(String from, String next) {
        try (var transaction = producer.beginTransaction().orElseThrow()) {
            transaction.checkpoint(from, next);
            retry(transaction::commit).orElseThrow();
        }
    }

    private void hideTheNextCommit() {
        cluster()
                .faults()
                .on(ApiKey.END_TXN)
                .where(EndTxnRequestData.class, EndTxnRequestData::committed)
                .changeAnswer(EndTxnResponseData.class, answer -> answer.setErrorCode(Errors.PRODUCER_FENCED.code()));
    }

    private static void assertStops(TxnResult<?> result, String text) {
        TxnError error = error(result);
        assertThat(error.action()).as(error.message()).isEqualTo(Action.STOP);
        assertThat(error.message()).contains(text);
        assertThat(error.cause()).isNotInstanceOf(NoCheckpointException.class);
    }

    public static class AddsHeader implements ProducerInterceptor<Object, Object> {
        @Override
        public ProducerRecord<Object, Object> onSend(ProducerRecord<Object, Object> record) {
            record.headers().add("origin", new byte[1]);
            return record;
        }

        @Override
        public void configure(Map<String, ?> properties) {}

        @Override
        public void close() {}
    }

    public static final class MasksKeys extends AddsHeader {
        @Override
        public ProducerRecord<Object, Object> onSend(ProducerRecord<Object, Object> record) {
            return new ProducerRecord<>(record.topic(), record.partition(), "***", record.value());
        }
    }

    public static final class ChoosesThePartition extends AddsHeader {
        @Override
        public ProducerRecord<Object, Object> onSend(ProducerRecord<Object, Object> record) {
            return new ProducerRecord<>(record.topic(), 1, record.key(), record.value());
        }
    }

    public static final class MasksValues extends AddsHeader {
        @Override
        public ProducerRecord<Object, Object> onSend(ProducerRecord<Object, Object> record) {
            return new ProducerRecord<>(record.topic(), record.partition(), record.key(), "***");
        }
    }
}
