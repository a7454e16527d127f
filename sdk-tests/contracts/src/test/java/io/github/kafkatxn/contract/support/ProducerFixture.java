package io.github.kafkatxn.contract.support;

import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.Calls.failure;
import static io.github.kafkatxn.contract.support.Calls.fetchMetadata;
import static io.github.kafkatxn.contract.support.Calls.groupMetadata;
import static io.github.kafkatxn.contract.support.Calls.retry;
import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.github.kafkatxn.contract.support.KafkaTarget.BrokerControl;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionStats;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnResult;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Creates the producers of a test and closes them after the test. Then none of their threads may be left.
 *
 * <p>The tests run one after the other, because some of them pause the brokers.
 */
@Isolated("some tests pause the brokers")
@Timeout(value = 180, threadMode = ThreadMode.SEPARATE_THREAD)
public abstract class ProducerFixture extends KafkaFixture {
    private static final String IO_THREAD = "kafka-producer-network-thread | ";
    private static final String DEADLINE_THREAD = "kafka-txn-deadlines";

    private final List<TransactionalProducer<?, ?>> producers = new CopyOnWriteArrayList<>();

    @AfterEach
    void closeProducers() {
        producers.forEach(TransactionalProducer::close);
        eventually("the end of all threads of closed producers")
                .untilAsserted(() -> assertThat(threads()).noneMatch(this::belongsToAProducer));
        producers.clear();
    }

    /** Creates a topic with one partition. */
    protected String topic(String prefix) {
        return topic(prefix, 1);
    }

    /** {@return settings with a new transactional id, and timeouts that do not expire on a slow machine} */
    public ProducerSettings.Builder settings() {
        return ProducerSettings.builder()
                .properties(target().clientConfig())
                .transactionalId(unique("id"))
                .callTimeout(Duration.ofSeconds(60))
                .closeTimeout(Duration.ofSeconds(30))
                .property("max.block.ms", 30_000)
                .property("linger.ms", 5);
    }

    /** Settings whose transactions the broker aborts after a second. */
    protected ProducerSettings.Builder withShortTransactionTimeout() {
        return settings()
                .transactionTimeout(Duration.ofSeconds(1))
                .property("delivery.timeout.ms", 900)
                .property("request.timeout.ms", 800);
    }

    /** Settings for tests with paused brokers: calls return after a second, before a request times out. */
    protected ProducerSettings.Builder withShortCallTimeout() {
        return withCallTimeout(Duration.ofSeconds(1));
    }

    /** Settings for tests that wait until a call times out. */
    protected ProducerSettings.Builder withCallTimeout(Duration timeout) {
        return settings()
                .callTimeout(timeout)
                .closeTimeout(Duration.ofSeconds(4))
                .property("max.block.ms", timeout.toMillis());
    }

    /** Creates a producer without calling {@code init()}. */
    protected TransactionalProducer<String, String> create(ProducerSettings.Builder settings) {
        return closeAfterTest(
                TransactionalProducer.create(settings.build(), StringSerializer::new, StringSerializer::new));
    }

    /** Creates a producer and calls {@code init()}. */
    protected TransactionalProducer<String, String> ready(ProducerSettings.Builder settings) {
        return retry(create(settings)::init).orElseThrow();
    }

    protected <P extends TransactionalProducer<?, ?>> P closeAfterTest(P producer) {
        producers.add(producer);
        return producer;
    }

    protected TransactionalProducer<String, String> recreate(TransactionalProducer<String, String> producer) {
        return retry(producer::recreate).orElseThrow();
    }

    /** Begins a transaction, sends a record and waits until the broker has appended it. */
    protected Transaction<String, String> beginWithRecord(
            TransactionalProducer<String, String> producer, String topic, String value) {
        fetchMetadata(producer, topic);
        Transaction<String, String> transaction = producer.beginTransaction().orElseThrow();
        deliver(transaction, topic, value);
        return transaction;
    }

    /** Commits a transaction with one record. */
    protected void commitRecord(TransactionalProducer<String, String> producer, String topic, String value) {
        retry(beginWithRecord(producer, topic, value)::commit).orElseThrow();
    }

    /** Sends a record and waits until the broker has appended it. */
    protected void deliver(Transaction<String, String> transaction, String topic, String value) {
        assertThat(failure(transaction.send(new ProducerRecord<>(topic, value))))
                .as("failure of %s", value)
                .isEmpty();
    }

    /** Does what the action of an error says. Returns a producer that can begin the next transaction. */
    protected TransactionalProducer<String, String> recover(
            TransactionalProducer<String, String> producer, Transaction<String, String> transaction, TxnError error) {
        return switch (error.action()) {
            case RECREATE -> recreate(producer);
            case RETRY_CALL -> throw new AssertionError("the test must repeat the call itself: " + error);
            case ABORT_AND_REPLAY, ABORT_AND_RESET_POSITIONS, STOP -> {
                TxnResult<TransactionStats> aborted = retry(transaction::abort);
                yield aborted.isSuccess() ? producer : recover(producer, transaction, error(aborted));
            }
        };
    }

    /** Checks that a producer can still commit a transaction. */
    protected void assertCanCommit(TransactionalProducer<String, String> producer) {
        String topic = topic("next");
        commitRecord(producer, topic, "next");
        assertThat(probe().committedValues(topic)).containsExactly("next");
    }

    /** Checks that a producer must be replaced, and that its replacement can commit a transaction. */
    protected void assertMustBeRecreated(TransactionalProducer<String, String> producer, TxnResult<?> result) {
        assertThat(error(result).action()).isEqualTo(Action.RECREATE);
        assertThat(error(producer.beginTransaction()).action()).isEqualTo(Action.RECREATE);
        assertCanCommit(recreate(producer));
    }

    /** An output record and an input offset in the same transaction. */
    public final class RecordAndOffset {
        private final String out = topic("out");
        private final TopicPartition in = new TopicPartition(topic("in"), 0);
        private final String group = unique("group");

        public Transaction<String, String> begin(TransactionalProducer<String, String> producer) {
            // This also waits for the group coordinator, which can take longer than the timeouts of the producer.
            assertThat(probe().committedOffset(group, in)).isEmpty();
            Transaction<String, String> transaction = beginWithRecord(producer, out, "a");
            transaction
                    .sendOffsetsToTransaction(Map.of(in, new OffsetAndMetadata(7)), groupMetadata(group, -1, ""))
                    .orElseThrow();
            return transaction;
        }

        public void assertCommitted() {
            assertBothOrNeither();
            assertThat(probe().committedValues(out)).containsExactly("a");
        }

        /** Checks that the record is visible if and only if the offset is committed. */
        public void assertBothOrNeither() {
            List<String> visible = probe().committedValues(out);
            assertThat(visible).isIn(List.of(), List.of("a"));
            eventually("the offset of a visible record")
                    .untilAsserted(() -> assertThat(probe().committedOffset(group, in))
                            .isEqualTo(visible.isEmpty() ? OptionalLong.empty() : OptionalLong.of(7)));
        }
    }

    /** Pauses the brokers. Skips the test if the target cannot do that. */
    protected Pause pauseBrokers() {
        Optional<BrokerControl> brokers = target().brokers();
        assumeTrue(brokers.isPresent(), "the target cannot pause its brokers");
        return new Pause(brokers.orElseThrow());
    }

    /** The brokers are paused until this is closed. */
    public static final class Pause implements AutoCloseable {
        private final BrokerControl brokers;
        private boolean resumed;

        private Pause(BrokerControl brokers) {
            this.brokers = brokers;
            brokers.pause();
        }

        public void resume() {
            if (!resumed) {
                resumed = true;
                brokers.resume();
            }
        }

        @Override
        public void close() {
            resume();
        }
    }

    private boolean belongsToAProducer(String thread) {
        return thread.equals(DEADLINE_THREAD)
                || producers.stream()
                        .map(producer -> producer.settings().transactionalId())
                        .anyMatch(id -> thread.startsWith(IO_THREAD) && thread.endsWith(id));
    }

    private static List<String> threads() {
        Map<Thread, StackTraceElement[]> all = Thread.getAllStackTraces();
        return all.keySet().stream().map(Thread::getName).toList();
    }
}
