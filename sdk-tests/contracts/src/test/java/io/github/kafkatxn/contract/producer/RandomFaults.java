package io.github.kafkatxn.contract.producer;

import static io.github.kafkatxn.contract.producer.ProducerSimulation.ID;
import static io.github.kafkatxn.contract.producer.ProducerSimulation.IN;
import static io.github.kafkatxn.contract.producer.ProducerSimulation.OUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.Fault;
import io.github.kafkatxn.producer.TransactionalProducer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * The random choices of a {@link ProducerSimulation}: faults of the cluster, interrupts, and calls of other threads.
 */
final class RandomFaults implements AutoCloseable {
    private final ReferenceCluster kafka;
    private final SimulatedInput.Kind kind;
    private final Random random;
    private final Admin admin;
    private final Thread owner = Thread.currentThread();
    private final ScheduledExecutorService others = Executors.newScheduledThreadPool(2);
    private final List<Future<?>> tasks = new ArrayList<>();
    private final Object topology = new Object();
    private boolean ended;
    private boolean inCall;
    private boolean interrupted;

    RandomFaults(ReferenceCluster kafka, SimulatedInput.Kind kind, long seed) {
        this.kafka = kafka;
        this.kind = kind;
        this.random = new Random(seed);
        this.admin = Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()));
    }

    boolean oneIn(int cases) {
        return !ended && random.nextInt(cases) == 0;
    }

    int below(int bound) {
        return random.nextInt(bound);
    }

    @SafeVarargs
    final <T> T any(T... choices) {
        return choices[below(choices.length)];
    }

    /** Runs a task on another thread, during one of the next calls. */
    void soon(Runnable task) {
        tasks.add(others.schedule(task, any(0L, 200L, 1_000L, 5_000L, 30_000L, 300_000L), TimeUnit.MICROSECONDS));
    }

    /** Makes a call that may be interrupted, and checks that it neither loses nor invents an interrupt. */
    <T> T interruptibly(Supplier<T> call) {
        synchronized (this) {
            inCall = true;
        }
        if (oneIn(25)) {
            interrupt();
        }
        if (oneIn(12)) {
            soon(this::interrupt);
        }
        T value = call.get();
        synchronized (this) {
            inCall = false;
            assertThat(Thread.interrupted())
                    .as("the interrupt flag after %s", value)
                    .isEqualTo(interrupted);
            interrupted = false;
        }
        return value;
    }

    private synchronized void interrupt() {
        if (inCall) {
            interrupted = true;
            owner.interrupt();
        }
    }

    void inject(TransactionalProducer<?, ?> producer) {
        int node = below(3);
        switch (below(40)) {
            case 0, 1, 2 -> soon(() -> producer.close(Duration.ofSeconds(1)));
            case 3, 4 -> soon(() -> admin.fenceProducers(List.of(ID)));
            case 5 -> {
                if (oneIn(3)) {
                    // A slow application outlasts its locks, and perhaps its transaction.
                    LockSupport.parkNanos(
                            Duration.ofMillis(any(3_200L, 4_900L, 5_400L)).toNanos());
                }
            }
            case 6, 7, 8, 9, 10, 11 -> {
                TopicPartition input = new TopicPartition(IN, 0);
                TopicPartition moved = any(
                        kafka.transactionPartition(ID),
                        kafka.groupPartition(ID),
                        new TopicPartition(OUT, below(3)),
                        input,
                        kind.isShare() ? kafka.shareStatePartition(ID, input) : input);
                changeTopology(() -> kafka.moveLeader(moved, node));
            }
            case 12 ->
                changeTopology(() -> {
                    kafka.stopNode(node);
                    kafka.startNode(node);
                });
            default -> failRequests();
        }
    }

    private void changeTopology(Runnable change) {
        soon(() -> {
            synchronized (topology) {
                change.run();
            }
        });
    }

    private void failRequests() {
        ApiKey inputs = kind.isShare() ? ApiKey.TXN_SHARE_ACKNOWLEDGE : ApiKey.TXN_OFFSET_COMMIT;
        ApiKey additions = kind == SimulatedInput.Kind.TRANSACTION_VERSION_1
                ? any(ApiKey.ADD_OFFSETS_TO_TXN, ApiKey.ADD_PARTITIONS_TO_TXN)
                : inputs;
        ApiKey rare = any(ApiKey.INIT_PRODUCER_ID, ApiKey.WRITE_TXN_MARKERS, additions);
        ApiKey key = any(ApiKey.END_TXN, ApiKey.PRODUCE, inputs, rare);
        Fault fault = kafka.faults().on(key).times(any(1, 1, 1, 2, 4));
        Duration delay = Duration.ofMillis(any(50L, 750L, 900L, 1_500L, 2_600L));
        Errors error = errorOf(key);
        switch (below(key == ApiKey.WRITE_TXN_MARKERS ? 5 : 11)) {
            case 0 -> fault.closeBeforeHandling();
            case 1 -> fault.closeAfterHandling();
            case 2, 3 -> fault.delay(delay);
            case 4 -> fault.delayAnswer(delay);
            case 5 -> fault.dropBeforeHandling();
            case 6 -> fault.dropAfterHandling();
            case 7 -> {
                if (key == ApiKey.END_TXN) {
                    fault.changeAnswer(EndTxnResponseData.class, answer -> answer.setErrorCode(error.code()));
                } else {
                    fault.handleTwice();
                }
            }
            default -> fault.answerWith(error);
        }
    }

    /** {@return an error that a truthful broker can give, also after a lost response} */
    private Errors errorOf(ApiKey key) {
        if (oneIn(5)) {
            return Errors.UNKNOWN_SERVER_ERROR;
        }
        return switch (key) {
            case END_TXN, INIT_PRODUCER_ID ->
                any(Errors.NOT_COORDINATOR, Errors.CONCURRENT_TRANSACTIONS, Errors.COORDINATOR_NOT_AVAILABLE);
            case PRODUCE ->
                any(
                        Errors.NOT_LEADER_OR_FOLLOWER,
                        Errors.NOT_ENOUGH_REPLICAS,
                        Errors.TRANSACTION_ABORTABLE,
                        Errors.INVALID_TXN_STATE,
                        Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
            case TXN_OFFSET_COMMIT, TXN_SHARE_ACKNOWLEDGE ->
                any(
                        Errors.COORDINATOR_NOT_AVAILABLE,
                        Errors.UNKNOWN_MEMBER_ID,
                        Errors.STALE_MEMBER_EPOCH,
                        Errors.UNKNOWN_TOPIC_ID,
                        Errors.TRANSACTION_ABORTABLE);
            default -> any(Errors.NOT_COORDINATOR, Errors.TRANSACTION_ABORTABLE);
        };
    }

    /** Causes no more faults, and reports the failed assertions of other threads. */
    void end() {
        ended = true;
        kafka.faults().clear();
        tasks.forEach(task -> assertThat(task).succeedsWithin(Duration.ofMinutes(1)));
    }

    @Override
    public void close() {
        others.shutdownNow();
        admin.close(Duration.ZERO);
    }
}
