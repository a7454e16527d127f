package io.github.kafkatxn.examples;

import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionPool;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.BatchResult;
import io.github.kafkatxn.result.BatchResult.Committed;
import io.github.kafkatxn.result.BatchResult.InDoubt;
import io.github.kafkatxn.result.BatchResult.NotCommitted;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.serialization.StringSerializer;

/** Writes both records of a transfer during a web request. Safe for many threads. */
public final class Transfers implements AutoCloseable {
    private final TransactionPool<String, String> transactions;

    public static void main(String[] args) {
        try (var transfers = new Transfers(args.length == 0 ? "localhost:9092" : args[0])) {
            int status = transfers.transfer("request-1", "alice", "bob", "100", Duration.ofSeconds(30));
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
    public int transfer(String requestId, String from, String to, String amount, Duration timeout) {
        List<Header> id = List.of(new RecordHeader("request-id", requestId.getBytes(StandardCharsets.UTF_8)));
        BatchResult result = transactions.run(timeout, batch -> {
            batch.send(new ProducerRecord<>("debits", null, from, amount, id));
            batch.send(new ProducerRecord<>("credits", null, to, amount, id));
        });
        return switch (result) {
            case Committed _ -> 200;
            case NotCommitted not -> not.error().action() == Action.RETRY_CALL ? 503 : 500; // After 503, try again.
            case InDoubt _ -> 504; // The records may exist, so the client must not repeat the request.
        };
    }

    @Override
    public void close() {
        transactions.close();
    }
}
