package io.github.kafkatxn.contract.promise;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.producer.TransactionListener;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.TxnException;
import io.github.kafkatxn.result.TxnResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * The guide's program with {@code Transaction.poll}, on a thread of its own. It passes an exception of its code to
 * {@code fail}. Any other exception stops it.
 */
final class PollApplication implements Application {
    private final Setup setup;
    private final FutureTask<Void> program = new FutureTask<>(this::run, null);
    private final Thread thread;
    private volatile boolean running = true;
    private volatile Optional<String> stopMessage = Optional.empty();

    PollApplication(Setup setup) {
        this.setup = setup;
        thread = new Thread(program, "poll-of-" + setup.group);
        thread.setDaemon(true);
        thread.start();
    }

    private void run() {
        Map<String, Object> properties = new HashMap<>(setup.connection);
        properties.putAll(Map.of("group.id", setup.group, "enable.auto.commit", false));
        properties.putAll(Map.of("isolation.level", "read_committed", "auto.offset.reset", "earliest"));
        properties.putAll(setup.consumerProperties);
        try (var consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer());
                TransactionalProducer<Supplier<byte[]>, Supplier<byte[]>> producer = TransactionalProducer.create(
                        LoopApplication.producerSettings(setup), () -> ListLoop.DEFERRED, () -> ListLoop.DEFERRED)) {
            consumer.subscribe(setup.inputs.keySet());
            TxnResult.repeat(producer::init, () -> running).orElseThrow();
            while (running) {
                try {
                    transact(producer, consumer);
                } catch (TxnException e) {
                    Thread.interrupted();
                    switch (e.error().action()) {
                        case ABORT_AND_REPLAY, ABORT_AND_RESET_POSITIONS -> {}
                        case RECREATE ->
                            TxnResult.repeat(producer::recreate, () -> running).orElseThrow();
                        case RETRY_CALL, STOP -> throw e;
                    }
                }
            }
        } catch (RuntimeException e) {
            if (running) {
                stopMessage = Optional.of(String.valueOf(e.getMessage()));
            }
        }
    }

    private void transact(
            TransactionalProducer<Supplier<byte[]>, Supplier<byte[]>> producer, Consumer<String, String> consumer) {
        try (var transaction = producer.beginTransaction().orElseThrow()) {
            List<ConsumerRecord<String, String>> records = new ArrayList<>();
            transaction.poll(consumer, LoopApplication.POLL).forEach(records::add);
            try {
                ListLoop.transform(setup, records, output -> {
                    var _ = transaction.send(output);
                });
            } catch (Exception e) {
                transaction.fail(e);
            }
            TxnResult.repeat(transaction::commit, () -> running).orElseThrow();
            for (TransactionListener listener : setup.listeners) {
                if (listener instanceof ProcessorEvents events) { // The tests wait for this count.
                    events.onProcessed(0, records.size());
                }
            }
        }
    }

    @Override
    public Optional<String> stopMessage() {
        return stopMessage;
    }

    @Override
    public void close() {
        running = false;
        try {
            thread.join(setup.shutdownTimeout.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        thread.interrupt();
        assertThat(program).as("the thread of the program").succeedsWithin(Duration.ofMinutes(1));
    }
}
