package io.github.kafkatxn.soak;

import static io.github.kafkatxn.result.TxnResult.repeat;

import com.zaxxer.hikari.HikariDataSource;
import io.github.kafkatxn.jdbc.Database;
import io.github.kafkatxn.jdbc.Outbox;
import io.github.kafkatxn.loop.RecordLoop;
import io.github.kafkatxn.loop.TransactionalLoop;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Outputs;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionPool;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.BatchResult;
import io.github.kafkatxn.result.NoCheckpointException;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The programs of the manual, with the default settings. Each method runs one, and throws if that program stops. */
@SuppressWarnings("FutureReturnValueIgnored") // If a record fails, the commit fails.
final class SdkPrograms {
    static final Duration POLL = Duration.ofSeconds(1);

    private static final Logger log = LoggerFactory.getLogger(SdkPrograms.class);

    private final SoakInstance instance;
    private final ProgramCopy copy;
    private final ProducerSettings settings;
    private final Map<String, Object> protocol;
    private final Topic<String, String> input;
    private final Topic<String, String> output;

    SdkPrograms(SoakInstance instance, ProgramCopy copy) {
        this.instance = instance;
        this.copy = copy;
        settings = ProducerSettings.builder()
                .bootstrapServers(instance.bootstrapServers)
                .transactionalId(copy.transactionalId(instance.name))
                .build();
        protocol = Map.of("group.protocol", instance.options.protocol().name());
        input = Topic.of(copy.input(), Serdes::String, Serdes::String);
        output = Topic.of(copy.output(), Serdes::String, Serdes::String);
    }

    void poll() throws InterruptedException {
        try (var consumer = PlainPrograms.consumer(instance, copy);
                var producer = TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new)) {
            consumer.subscribe(List.of(copy.input()));
            recovering(producer, () -> {
                try (var transaction = producer.beginTransaction().orElseThrow()) {
                    for (var order : transaction.poll(consumer, POLL)) {
                        records(order).forEach(transaction::send);
                    }
                    repeat(transaction::commit, instance::isRunning).orElseThrow();
                }
            });
        }
    }

    void importOrders() throws InterruptedException {
        try (var producer = TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new)) {
            recovering(producer, () -> importNewOrders(producer));
        }
    }

    private void importNewOrders(TransactionalProducer<String, String> producer) throws InterruptedException {
        var checkpoint =
                repeat(() -> producer.lastCheckpoint(new TopicPartition(copy.input(), 0)), instance::isRunning);
        boolean firstStart = instance.firstRequest == 0
                && checkpoint.fold(_ -> false, error -> error.cause() instanceof NoCheckpointException);
        String last = firstStart ? null : checkpoint.orElseThrow();
        int from = last == null ? 0 : Integer.parseInt(last);
        int to = instance.awaitOrder(from);
        try (var transaction = producer.beginTransaction().orElseThrow()) {
            for (int order = from; order < to; order++) {
                records(order).forEach(transaction::send);
            }
            transaction.checkpoint(last, Integer.toString(to));
            repeat(transaction::commit, instance::isRunning).orElseThrow();
        }
    }

    private interface OneTransaction {
        void run() throws InterruptedException;
    }

    private void recovering(TransactionalProducer<String, String> producer, OneTransaction transaction)
            throws InterruptedException {
        repeat(producer::init, instance::isRunning).orElseThrow();
        while (instance.isRunning()) {
            try {
                transaction.run();
            } catch (TxnException e) {
                logError(e.error());
                switch (e.error().action()) {
                    case ABORT_AND_REPLAY, ABORT_AND_RESET_POSITIONS -> {} // The transaction has been closed.
                    case RECREATE ->
                        repeat(producer::recreate, instance::isRunning).orElseThrow();
                    case RETRY_CALL, STOP -> throw e;
                }
            }
        }
    }

    void loop() {
        try (var loop = TransactionalLoop.builder(settings, StringSerializer::new, StringSerializer::new)
                .consumerProperties(protocol)
                .consume(copy.name(), List.of(copy.input()), StringDeserializer::new, StringDeserializer::new)) {
            while (instance.isRunning()) {
                loop.transact(
                                POLL,
                                (orders, outputs) ->
                                        orders.forEach(order -> records(order).forEach(outputs::send)))
                        .error()
                        .ifPresent(SdkPrograms::throwIfStop);
            }
        }
    }

    void recordLoop() {
        try (var loop = RecordLoop.builder(settings)
                .consumerProperties(protocol)
                .on(input, this::transform)
                .consume(copy.name())) {
            while (instance.isRunning()) {
                loop.transact(POLL).error().ifPresent(SdkPrograms::throwIfStop);
            }
        }
    }

    /** No order fails, so the retry and the replay topic stay empty, as on most days. */
    void processor() throws InterruptedException {
        var builder = ExactlyOnceProcessor.builder(instance.bootstrapServers, copy.name())
                .on(input, this::transform)
                .retryTopic(copy.retries(), Duration.ofMinutes(1))
                .deadLetterTopic(copy.deadLetters())
                .replayTopic(copy.replays());
        protocol.forEach(builder::consumerProperty);
        try (var processor = builder.build()) {
            processor.start();
            while (instance.isRunning()) {
                processor.awaitStop(POLL).ifPresent(reason -> {
                    throw new IllegalStateException(reason.toString());
                });
            }
        }
    }

    /** The client repeats a request that is certainly not committed, and no other. */
    void pool() throws Exception {
        try (var pool =
                TransactionPool.start(settings, PlainPool.PRODUCERS, StringSerializer::new, StringSerializer::new)) {
            instance.serveConcurrently(copy, order -> {
                while (instance.isRunning()) {
                    switch (pool.run(PlainPool.DEADLINE, batch -> records(order).forEach(batch::send))) {
                        case BatchResult.Committed _ -> {
                            instance.committed(copy, order);
                            return;
                        }
                        case BatchResult.InDoubt(TxnError error) -> {
                            logError(error);
                            return;
                        }
                        case BatchResult.NotCommitted(TxnError error) -> throwIfStop(error);
                    }
                    Thread.sleep(PlainPool.CLIENT_BACKOFF);
                }
            });
        }
    }

    void outbox() throws Exception {
        try (var source = new HikariDataSource()) {
            source.setJdbcUrl(instance.databaseUrl);
            source.setMaximumPoolSize(4);
            var database = Database.of(source).withTablePrefix("soak" + copy.number() + "_");
            if (instance.firstRequest == 0) {
                database.createTables();
            }
            try (var outbox = Outbox.builder(database, instance.bootstrapServers, copy.name())
                    .start()) {
                instance.serve(order -> {
                    try (var connection = source.getConnection()) {
                        connection.setAutoCommit(false);
                        for (var record : records(order)) {
                            outbox.send(connection, output, record);
                        }
                        connection.commit();
                    }
                    instance.committed(copy, order);
                });
            }
        }
    }

    private void transform(ConsumerRecord<String, String> order, Outputs outputs) {
        records(order).forEach(record -> outputs.send(output, record));
    }

    private List<ProducerRecord<String, String>> records(ConsumerRecord<String, String> order) {
        return records(Integer.parseInt(order.value()));
    }

    private List<ProducerRecord<String, String>> records(int order) {
        return OrderHalf.records(copy.output(), order);
    }

    private static void throwIfStop(TxnError error) {
        logError(error);
        if (error.action() == Action.STOP) {
            throw new IllegalStateException(error.message(), error.cause());
        }
    }

    private static void logError(TxnError error) {
        log.warn("{}: {}", error.action(), error.message());
    }
}
