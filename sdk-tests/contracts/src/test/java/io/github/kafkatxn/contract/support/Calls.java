package io.github.kafkatxn.contract.support;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnException;
import io.github.kafkatxn.result.TxnResult;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.StringSerializer;

/** Helpers for calls of the SDK and their results. */
public final class Calls {
    /** For a task that blocks. On two cores, the common pool has only one thread. */
    public static final Executor OWN_THREAD =
            task -> Thread.ofPlatform().daemon().start(task);

    private Calls() {}

    public static ConsumerGroupMetadata groupMetadata(String group, int generation, String memberId) {
        return groupMetadata(group, generation, memberId, Optional.empty());
    }

    @SuppressWarnings("removal") // A consumer cannot create invalid group metadata.
    public static ConsumerGroupMetadata groupMetadata(
            String group, int generation, String memberId, Optional<String> instanceId) {
        return new ConsumerGroupMetadata(group, generation, memberId, instanceId);
    }

    /** Creates a producer with the transactional id {@code id}. */
    public static TransactionalProducer<String, String> createProducer(
            ReferenceCluster cluster, UnaryOperator<ProducerSettings.Builder> settings) {
        ProducerSettings.Builder builder = ProducerSettings.builder()
                .bootstrapServers(cluster.bootstrapServers())
                .transactionalId("id");
        return TransactionalProducer.create(
                settings.apply(builder).build(), StringSerializer::new, StringSerializer::new);
    }

    /** Waits until a record is sent or has failed. Returns the exception of a failed record. */
    public static Optional<Throwable> failure(Future<RecordMetadata> sent) {
        try {
            sent.get(60, TimeUnit.SECONDS);
            return Optional.empty();
        } catch (ExecutionException e) {
            return Optional.ofNullable(e.getCause());
        } catch (InterruptedException | TimeoutException e) {
            throw new AssertionError("the record was neither sent nor rejected in time", e);
        }
    }

    /** {@return the error of a record that the SDK rejected before KafkaProducer received it} */
    public static TxnError rejection(Future<RecordMetadata> sent) {
        Throwable failure = failure(sent).orElseThrow();
        assertThat(failure).isInstanceOf(TxnException.class);
        return ((TxnException) failure).error();
    }

    /** {@return the error of a call that must fail} */
    public static TxnError error(TxnResult<?> result) {
        assertThat(result.isSuccess())
                .as("success of a call that must fail: %s", result)
                .isFalse();
        return result.error().orElseThrow();
    }

    /** Repeats a call while its action is RETRY_CALL, at most 30 times. */
    public static <T> TxnResult<T> retry(Supplier<TxnResult<T>> call) {
        TxnResult<T> result = call.get();
        for (int i = 0; i < 30 && result.action().equals(Optional.of(Action.RETRY_CALL)); i++) {
            result = call.get();
        }
        return result;
    }

    /** Waits until a producer knows a topic. A short {@code max.block.ms} then cannot fail the first record. */
    public static void fetchMetadata(TransactionalProducer<?, ?> producer, String topic) {
        retry(() -> producer.partitionsFor(topic)).orElseThrow();
    }

    /** {@return whether a thread waits in a method of kafka-clients} */
    public static boolean isWaitingIn(Thread thread, String method) {
        StackTraceElement[] stack = thread.getStackTrace();
        for (StackTraceElement frame : stack) {
            boolean isClient = frame.getClassName().matches(".*\\.(KafkaProducer|Transaction)");
            if (isClient && frame.getMethodName().equals(method)) {
                // A thread that waits for a socket has the state RUNNABLE.
                boolean selects =
                        Stream.of(stack).anyMatch(each -> each.getMethodName().equals("select"));
                return selects
                        || thread.getState() == Thread.State.TIMED_WAITING
                        || thread.getState() == Thread.State.WAITING;
            }
        }
        return false;
    }

    /** Calls the supplier on another thread as soon as this thread waits in a method of kafka-clients. */
    public static <T> CompletableFuture<T> whileThisThreadWaitsIn(String method, Supplier<CompletableFuture<T>> then) {
        Thread owner = Thread.currentThread();
        return CompletableFuture.runAsync(
                        () -> eventually("a thread in " + method).until(() -> isWaitingIn(owner, method)), OWN_THREAD)
                .thenCompose(waiting -> then.get());
    }
}
