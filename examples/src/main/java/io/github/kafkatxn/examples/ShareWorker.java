package io.github.kafkatxn.examples;

import static org.apache.kafka.clients.consumer.AcknowledgeType.ACCEPT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.REJECT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.RELEASE;

import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnException;
import io.github.kafkatxn.result.TxnResult;
import io.github.kafkatxn.share.TransactionalShareConsumer;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.InvalidRecordStateException;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.apache.kafka.common.errors.UnknownTopicIdException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * An application to copy: begins and commits the transactions of a share consumer. Each transaction has the results of
 * some jobs and their acknowledgements. After a failure it keeps its jobs if it can, because the broker drops a record
 * after a few deliveries.
 *
 * <p>The group {@code workers} needs {@code share.auto.offset.reset=earliest} and
 * {@code share.isolation.level=read_committed}. Only the reference cluster has KIP-1289. On Apache Kafka this
 * application stops before it reads a job; use a {@code ShareProcessor} there.
 */
public final class ShareWorker implements AutoCloseable {
    /** After an abort, the broker rejects a release until it has written the marker. */
    private static final Duration PAUSE = Duration.ofMillis(500);

    private static final Set<Class<?>> JOBS_LOST = Set.of(
            InvalidRecordStateException.class,
            UnknownMemberIdException.class,
            GroupIdNotFoundException.class,
            UnknownTopicIdException.class,
            UnknownTopicOrPartitionException.class);

    private final TransactionalShareConsumer<String, String> consumer;
    private final BooleanSupplier running;
    private TransactionalProducer<String, String> producer;

    /** The worker closes the producer, because it may replace it. */
    ShareWorker(
            TransactionalShareConsumer<String, String> consumer,
            TransactionalProducer<String, String> producer,
            BooleanSupplier running) {
        this.consumer = consumer;
        this.producer = producer;
        this.running = running;
    }

    /**
     * Writes a record to {@code results} for each one of {@code jobs}, until the process is asked to stop. An invalid
     * job goes to {@code jobs-dead} instead.
     *
     * @param args bootstrap servers, and a name that no other running instance has
     */
    public static void main(String[] args) {
        if (args.length != 2) {
            System.err.println("Arguments: BOOTSTRAP_SERVERS INSTANCE");
            System.exit(2);
        }
        var running = new AtomicBoolean(true);
        var closed = new CompletableFuture<Void>();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            running.set(false);
            closed.join();
        }));
        try {
            run(args[0], args[1], running::get);
        } finally {
            closed.complete(null);
        }
    }

    static void run(String servers, String instance, BooleanSupplier running) {
        var settings = ProducerSettings.builder()
                .bootstrapServers(servers)
                .transactionalId("workers-" + instance)
                .build();
        var properties = Map.of("bootstrap.servers", servers, "group.id", "workers");
        var strings = new StringDeserializer();
        TransactionalProducer<String, String> producer =
                TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new);
        try (var consumer = TransactionalShareConsumer.createStrict(properties, strings, strings)
                        .orElseThrow();
                var worker = new ShareWorker(consumer, producer, running)) {
            worker.repeat(producer::init).orElseThrow();
            consumer.subscribe(List.of("jobs"));
            while (running.getAsBoolean()) {
                worker.process(consumer.poll(Duration.ofMillis(100)));
            }
        }
    }

    /** Tries until the jobs are committed, or this member has lost them. */
    void process(ConsumerRecords<String, String> jobs) {
        while (!jobs.isEmpty() && running.getAsBoolean()) {
            try {
                transact(jobs);
                return;
            } catch (TxnException e) {
                TxnError error = e.error();
                if (error.action() == Action.STOP) {
                    throw e; // A person must change what the message names.
                }
                System.err.println(error.description());
                LockSupport.parkNanos(PAUSE.toNanos());
                if (error.operation() == Operation.SEND_SHARE_ACKNOWLEDGEMENTS
                        && JOBS_LOST.contains(error.cause().getClass())) {
                    // That includes jobs whose commit in doubt has succeeded.
                    jobs.forEach(job -> consumer.acknowledge(job, RELEASE));
                    return;
                }
            }
        }
    }

    @SuppressWarnings(
            "FutureReturnValueIgnored") // if a record or the acknowledgements cannot be sent, the commit fails
    private void transact(ConsumerRecords<String, String> jobs) {
        try (var transaction = begin()) { // Its end aborts a failed transaction.
            var rejected = new HashSet<ConsumerRecord<String, String>>();
            for (var job : jobs) {
                try {
                    transaction.send(new ProducerRecord<>("results", job.key(), work(job.value())));
                } catch (IllegalArgumentException invalid) { // Each attempt would throw it.
                    transaction.send(new ProducerRecord<>("jobs-dead", job.key(), job.value()));
                    rejected.add(job);
                }
            }
            jobs.forEach(job -> consumer.acknowledge(job, rejected.contains(job) ? REJECT : ACCEPT));
            var taken = consumer.acknowledgementsForTransaction().orElseThrow();
            transaction.sendShareAcknowledgementsToTransaction(
                    taken, consumer.shareGroupMetadata().orElseThrow());
            var result = repeat(transaction::commit);
            if (!result.isSuccess()) {
                consumer.takeBack(taken);
            }
            result.orElseThrow();
        }
    }

    private static String work(String job) {
        if (job == null || job.isBlank()) {
            throw new IllegalArgumentException("the job is empty");
        }
        return "done " + job;
    }

    /** Replaces the producer if the last transaction has left it unusable. */
    private Transaction<String, String> begin() {
        var begun = producer.beginTransaction();
        if (begun.action().equals(Optional.of(Action.RECREATE))) {
            producer = repeat(producer::recreate).orElseThrow();
            begun = producer.beginTransaction();
        }
        return begun.orElseThrow();
    }

    private <T> TxnResult<T> repeat(Supplier<TxnResult<T>> call) {
        TxnResult<T> result = call.get();
        while (result.action().equals(Optional.of(Action.RETRY_CALL)) && running.getAsBoolean()) {
            result.error().ifPresent(error -> System.err.println(error.description()));
            result = call.get();
        }
        return result;
    }

    @Override
    public void close() {
        producer.close();
    }
}
