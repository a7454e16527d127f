package io.github.kafkatxn.contract.producer;

import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionListener;
import io.github.kafkatxn.producer.TransactionStats;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The application of {@link ProducerSimulationTest}. An output has its input as key, and the number of its transaction
 * as value.
 */
final class ProducerSimulation implements AutoCloseable {
    static final String ID = "copier";
    static final String IN = "in";
    static final String OUT = "out";

    private static final Logger LOG = LoggerFactory.getLogger(ProducerSimulation.class);
    private static final int MAX_REPETITIONS = 100;

    private enum Claim {
        COMMITTED,
        NOT_COMMITTED,
        IN_DOUBT
    }

    private static final class Attempt {
        final String number;
        final Transaction<String, String> transaction;
        final long records;
        Claim claim = Claim.NOT_COMMITTED;
        boolean mayStop;

        Attempt(int number, Transaction<String, String> transaction, long records) {
            this.number = Integer.toString(number);
            this.transaction = transaction;
            this.records = records;
        }
    }

    private final ReferenceCluster kafka;
    private final SimulatedInput.Kind kind;
    private final RandomFaults faults;
    private final List<String> inputs = new ArrayList<>();
    private final List<Attempt> attempts = new ArrayList<>();
    private final List<Future<?>> futures = new CopyOnWriteArrayList<>();
    private final AtomicInteger openCallbacks = new AtomicInteger();
    private final AtomicInteger reportedCommits = new AtomicInteger();
    private SimulatedInput input;
    private TransactionalProducer<String, String> producer;
    private boolean sentAcknowledgements;

    ProducerSimulation(ReferenceCluster kafka, SimulatedInput.Kind kind, RandomFaults faults) {
        this.kafka = kafka;
        this.kind = kind;
        this.faults = faults;
        kafka.createTopics(IN + ":2", OUT + ":3");
        if (kind.isShare()) {
            kafka.configureShareGroup(ID);
        }
        input = SimulatedInput.open(kafka, kind);
        ProducerSettings settings = ProducerSettings.builder()
                .bootstrapServers(kafka.bootstrapServers())
                .transactionalId(ID)
                .callTimeout(Duration.ofSeconds(2))
                .transactionTimeout(Duration.ofSeconds(5))
                .property("max.block.ms", 1_200)
                .property("request.timeout.ms", 700)
                .property("delivery.timeout.ms", faults.any(1_500, 3_000))
                .listener(new TransactionListener() {
                    @Override
                    public void onEnd(
                            String id,
                            TransactionListener.Outcome outcome,
                            TransactionStats stats,
                            Optional<TxnError> error) {
                        if (outcome == TransactionListener.Outcome.COMMITTED) {
                            reportedCommits.incrementAndGet();
                        }
                    }
                })
                .build();
        producer = TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new);
    }

    /** Makes this number of transactions among faults, and then processes the remaining inputs without faults. */
    void run(int transactions) {
        for (int i = 0; i < transactions * SimulatedInput.RECORDS_PER_POLL; i++) {
            inputs.add("input " + i);
            kafka.produce(IN, inputs.get(i), "");
        }
        recreate();
        while (attempts.size() < transactions) {
            process(eventually("more inputs")
                    .pollInSameThread()
                    .pollDelay(Duration.ZERO)
                    .until(input::poll, records -> !records.isEmpty()));
        }
        faults.end();
        eventually("the end of the input").pollInSameThread().untilAsserted(() -> {
            for (var records = input.poll(); !records.isEmpty(); records = input.poll()) {
                process(records);
            }
            kafka.awaitLagZero(ID, Duration.ofMillis(200), IN);
        });
        producer.close();
    }

    void assertResultsAreTrue() {
        List<TopicRecord> outputs = kafka.records(OUT);
        assertThat(outputs).extracting(TopicRecord::key).containsExactlyInAnyOrderElementsOf(inputs);
        for (Attempt attempt : attempts) {
            long visible = outputs.stream()
                    .filter(output -> attempt.number.equals(output.value()))
                    .count();
            List<Long> possible = switch (attempt.claim) {
                case COMMITTED -> List.of(attempt.records);
                case NOT_COMMITTED -> List.of(0L);
                case IN_DOUBT -> List.of(0L, attempt.records);
            };
            assertThat(visible)
                    .as("outputs of transaction %s, %s", attempt.number, attempt.claim)
                    .isIn(possible);
        }
        assertThat(attempts)
                .filteredOn(attempt -> attempt.claim == Claim.COMMITTED)
                .hasSize(reportedCommits.get());
        eventually("each future and callback").untilAsserted(() -> {
            assertThat(futures).allMatch(Future::isDone);
            assertThat(openCallbacks).hasValue(0);
        });
    }

    private void process(ConsumerRecords<String, String> records) {
        for (int i = 0; transact(records); i++) {
            assertThat(i).as("attempts for the same records").isLessThan(MAX_REPETITIONS);
        }
    }

    /** {@return whether the same records must be processed again} */
    private boolean transact(ConsumerRecords<String, String> records) {
        var begun = repeatWhile(Set.of(Action.RETRY_CALL), producer::beginTransaction);
        if (says(begun, Action.RECREATE)) {
            recreate();
            return input.rewind(records, begun);
        }
        Attempt attempt = new Attempt(attempts.size(), begun.orElseThrow(), records.count());
        attempts.add(attempt);
        sendOutputs(attempt, records);
        input.processed(records);
        if (kind.isShare() && faults.oneIn(15)) {
            // An exception ends the application while its acknowledgements wait in the consumer.
            attempt.transaction.close();
            input.close();
            input = SimulatedInput.open(kafka, kind);
            return false;
        }
        Supplier<TxnResult<?>> addition = input.addition(records, attempt.transaction);
        boolean aborts = faults.oneIn(15);
        TxnResult<?> result = begun;
        if (!aborts || faults.oneIn(2)) {
            sentAcknowledgements = kind.isShare();
            result = call(addition);
        }
        disturb(attempt);
        if (!aborts && (result.isSuccess() || faults.oneIn(2))) {
            result = commit(attempt);
            if (result.isSuccess()) {
                attempt.claim = Claim.COMMITTED;
                assertRefused(call(attempt.transaction::abort));
                return false;
            }
        }
        recover(attempt, result);
        return input.rewind(records, result);
    }

    private void sendOutputs(Attempt attempt, ConsumerRecords<String, String> records) {
        disturb(attempt);
        for (var record : records) {
            openCallbacks.incrementAndGet();
            var output = new ProducerRecord<>(OUT, record.key(), attempt.number);
            futures.add(faults.interruptibly(
                    () -> attempt.transaction.send(output, (metadata, failure) -> openCallbacks.decrementAndGet())));
        }
        if (faults.oneIn(5)) {
            call(attempt.transaction::flush);
        }
        disturb(attempt);
    }

    private TxnResult<?> commit(Attempt attempt) {
        TxnResult<?> result = call(attempt.transaction::commit);
        if (!says(result, Action.RETRY_CALL)) {
            return result;
        }
        if (faults.oneIn(3)) {
            assertRefused(call(attempt.transaction::abort));
        }
        if (faults.oneIn(3)) {
            attempt.transaction.close();
        }
        disturb(attempt);
        return repeatWhile(Set.of(Action.RETRY_CALL), attempt.transaction::commit);
    }

    private void recover(Attempt attempt, TxnResult<?> result) {
        assertThat(says(result, Action.STOP) && !attempt.mayStop)
                .as("a needless STOP: %s", result)
                .isFalse();
        TxnResult<?> last = says(result, Action.RECREATE)
                ? result
                : repeatWhile(Set.of(Action.RETRY_CALL), attempt.transaction::abort);
        if (!last.isSuccess()) {
            assertThat(last.action()).as("%s", last).contains(Action.RECREATE);
            if (result.error().filter(TxnError::inDoubt).isPresent()) {
                attempt.claim = Claim.IN_DOUBT;
            }
            recreate();
        }
    }

    private void disturb(Attempt attempt) {
        if (faults.oneIn(8)) {
            faults.inject(producer);
        }
        if (!faults.oneIn(14)) {
            return;
        }
        Transaction<String, String> open = attempt.transaction;
        var stray = new ProducerRecord<>(OUT, "stray", "");
        switch (faults.below(attempts.size() == 1 ? 6 : 9)) {
            case 0 -> assertRefused(call(producer::beginTransaction));
            case 1 -> assertRefused(call(producer::init));
            case 2 -> faults.soon(() -> assertRefused(open.commit()));
            case 3 -> faults.soon(open::close);
            case 4 -> {
                attempt.mayStop = true;
                faults.soon(() -> futures.add(open.send(stray)));
            }
            case 5 -> {
                attempt.mayStop = true;
                futures.add(open.send(new ProducerRecord<>(OUT, "too large", "x".repeat(1_100_000))));
            }
            case 6 -> assertRefused(call(earlierTransaction()::commit));
            case 7 -> futures.add(earlierTransaction().send(stray));
            default -> call(earlierTransaction()::abort);
        }
    }

    private Transaction<String, String> earlierTransaction() {
        return attempts.get(faults.below(attempts.size() - 1)).transaction;
    }

    private void recreate() {
        producer = repeatWhile(Set.of(Action.RETRY_CALL, Action.RECREATE), producer::recreate)
                .orElseThrow();
    }

    private <T> TxnResult<T> repeatWhile(Set<Action> actions, Supplier<TxnResult<T>> call) {
        for (int i = 0; ; i++) {
            TxnResult<T> result = call(call);
            if (result.action().filter(actions::contains).isEmpty()) {
                return result;
            }
            assertThat(i).as("repetitions of %s", result).isLessThan(MAX_REPETITIONS);
        }
    }

    private <R extends TxnResult<?>> R call(Supplier<R> call) {
        R result = faults.interruptibly(call);
        result.error().ifPresent(error -> {
            LOG.warn("Transaction {}: {}, {}", attempts.size() - 1, error.action(), error);
            if (sentAcknowledgements) {
                assertThat(error.nextStep()).doesNotContain("seek", "offset");
            }
        });
        return result;
    }

    private static boolean says(TxnResult<?> result, Action action) {
        return result.action().equals(Optional.of(action));
    }

    private static void assertRefused(TxnResult<?> result) {
        assertThat(result.error()).as("the error of a wrong call").isPresent();
    }

    @Override
    public void close() {
        producer.close();
        input.close();
    }
}
