package io.github.kafkatxn.soak;

import static io.github.kafkatxn.result.TxnResult.repeat;

import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.TxnException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.IntegerDeserializer;
import org.apache.kafka.common.serialization.IntegerSerializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** A {@link SoakInstance} that runs the guide's program with {@code Transaction.poll} in place of a processor. */
@SuppressWarnings("FutureReturnValueIgnored") // If a record fails, the commit fails.
final class PollInstance {
    private final String output;
    private final String deadLetters;
    private final int otherSystem;
    private volatile boolean running = true;

    private PollInstance(String output, String deadLetters, int otherSystem) {
        this.output = output;
        this.deadLetters = deadLetters;
        this.otherSystem = otherSystem;
    }

    /**
     * Runs the instance.
     *
     * @param args as for {@link SoakInstance#main}
     */
    public static void main(String[] args) throws InterruptedException {
        PollInstance instance = new PollInstance(args[4], args[5], Integer.parseInt(args[6]));
        SoakInstance.atEndOfInput(() -> instance.running = false);
        Map<String, Object> properties = Map.of(
                "bootstrap.servers",
                args[0],
                "group.id",
                args[1],
                "group.protocol",
                args[2],
                "enable.auto.commit",
                false,
                "isolation.level",
                "read_committed",
                "auto.offset.reset",
                "earliest");
        ProducerSettings settings = ProducerSettings.builder()
                .bootstrapServers(args[0])
                .transactionalId(args[1] + "-" + args[7])
                .build();
        try (var consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new IntegerDeserializer());
                var producer = TransactionalProducer.create(settings, StringSerializer::new, IntegerSerializer::new)) {
            consumer.subscribe(List.of(args[3]));
            instance.run(consumer, producer);
        } catch (RuntimeException e) {
            if (instance.running) {
                e.printStackTrace();
                System.out.println(SoakInstance.STOPPED + e);
            }
        }
    }

    private void run(Consumer<String, Integer> consumer, TransactionalProducer<String, Integer> producer)
            throws InterruptedException {
        repeat(producer::init, () -> running).orElseThrow();
        long nextMemory = System.nanoTime();
        while (running) {
            try (var transaction = producer.beginTransaction().orElseThrow()) {
                for (var input : transaction.poll(consumer, Duration.ofSeconds(1))) {
                    process(input, transaction);
                }
                repeat(transaction::commit, () -> running).orElseThrow();
            } catch (IOException outage) {
                Thread.sleep(500); // The next poll returns the same records.
            } catch (TxnException e) {
                System.err.println(e.error().action() + ": " + e.error().description());
                switch (e.error().action()) {
                    case ABORT_AND_REPLAY, ABORT_AND_RESET_POSITIONS -> {}
                    case RECREATE -> repeat(producer::recreate, () -> running).orElseThrow();
                    case RETRY_CALL, STOP -> throw e;
                }
            }
            if (System.nanoTime() - nextMemory >= 0) {
                SoakInstance.printMemory();
                nextMemory = System.nanoTime() + SoakInstance.MEMORY_INTERVAL.toNanos();
            }
        }
    }

    private void process(ConsumerRecord<String, Integer> input, Transaction<String, Integer> transaction)
            throws IOException, InterruptedException {
        SoakRecord record = new SoakRecord(input.value());
        if (record.isBad()) {
            transaction.send(new ProducerRecord<>(deadLetters, null, input.timestamp(), input.key(), input.value()));
            return;
        }
        for (int i = 0; i < record.outputs(); i++) {
            transaction.send(new ProducerRecord<>(output, null, input.timestamp(), input.key(), record.outputValue(i)));
        }
        SoakInstance.work(record, otherSystem);
    }
}
