import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.TxnResult;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** Writes a debit and a credit: both, or neither. */
void main(String[] args) {
    var result = transfer(args.length == 0 ? "localhost:9092" : args[0]);
    IO.println(result.fold(_ -> "committed", error -> error.action() + ": " + error.message()));
    if (!result.isSuccess()) {
        System.exit(1);
    }
}

@SuppressWarnings("FutureReturnValueIgnored") // If a record fails, the commit fails.
TxnResult<?> transfer(String servers) {
    var settings = ProducerSettings.builder()
            .bootstrapServers(servers)
            .transactionalId("one-transfer")
            .build();
    try (var producer = TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new)) {
        TxnResult.repeat(producer::init, () -> true).orElseThrow();
        var transaction = producer.beginTransaction().orElseThrow();
        transaction.send(new ProducerRecord<>("debits", "A-1", "100"));
        transaction.send(new ProducerRecord<>("credits", "B-1", "100"));
        // Without a response it may be committed already, so repeat() commits again instead of aborting.
        return TxnResult.repeat(transaction::commit, () -> true);
    }
}
