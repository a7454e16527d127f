package io.github.kafkatxn.examples;

import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionPool;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.BatchResult;
import java.time.Duration;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** Writes both records of a transfer during a web request. Safe for many threads. */
public final class Transfers implements AutoCloseable {
    private final TransactionPool<String, String> transactions;

    public static void main(String[] args) {
        try (var transfers = new Transfers(args.length == 0 ? "localhost:9092" : args[0])) {
            int status = transfers.transfer("alice", "bob", "100", Duration.ofSeconds(30));
            System.out.println("HTTP status " + status);
        }
    }

    /** Starts 4 producers. Create one object for the whole application. */
    public Transfers(String bootstrapServers) {
        ProducerSettings settings = ProducerSettings.builder()
                .bootstrapServers(bootstrapServers)
                .transactionalId("transfers")
                .build();
        transactions = TransactionPool.start(settings, 4, StringSerializer::new, StringSerializer::new);
    }

    /** Handles a web request within the timeout, and returns its HTTP status. */
    public int transfer(String from, String to, String amount, Duration timeout) {
        BatchResult result = transactions.run(timeout, batch -> {
            batch.send(new ProducerRecord<>("debits", from, amount));
            batch.send(new ProducerRecord<>("credits", to, amount));
        });
        return result.fold(
                () -> 200, // committed
                error -> error.action() == Action.RETRY_CALL ? 503 : 500, // not committed; after 503 try again
                error -> 504); // in doubt: find out whether the records exist before you try again
    }

    @Override
    public void close() {
        transactions.close();
    }
}
