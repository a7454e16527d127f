package io.github.kafkatxn.bank;

import io.github.kafkatxn.jdbc.Database;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/** After the loss of a cluster, sends the stored outputs that the new cluster lacks. The key of an output is its id. */
public final class MissingOutputs {
    private MissingOutputs() {}

    /** Sends the missing receipts of the bank, and prints their number. */
    public static void main(String[] args) throws SQLException {
        if (args.length != 3) {
            System.err.println("Arguments: NEW_BOOTSTRAP_SERVERS JDBC_URL OLD_TOPIC_ID");
            System.exit(2);
        }
        try (var dataSource = Bank.connect(args[1])) {
            System.out.println("sent " + send(args[0], dataSource, "bank", args[2], "receipts"));
        }
    }

    /** {@return the number of sent records} After a failure, call it again. */
    @SuppressWarnings("FutureReturnValueIgnored") // The commit returns the failure.
    static int send(String servers, DataSource dataSource, String group, String oldTopicId, String outputTopic)
            throws SQLException {
        List<ProducerRecord<byte[], byte[]>> stored =
                Database.of(dataSource).outputsBeforeMove(group, oldTopicId).stream()
                        .filter(output -> output.topic().equals(outputTopic))
                        .toList();
        var settings = ProducerSettings.builder()
                .bootstrapServers(servers)
                .transactionalId(group + "/missing-outputs")
                .build();
        try (var producer =
                TransactionalProducer.create(settings, ByteArraySerializer::new, ByteArraySerializer::new)) {
            var ready = producer.init().orElseThrow(); // ends the transaction of an earlier run
            Set<ByteBuffer> lacking = new HashSet<>();
            stored.forEach(output -> lacking.add(id(output.key())));
            readKeys(servers, outputTopic, key -> lacking.remove(id(key)));
            var missing = stored.stream()
                    .filter(output -> lacking.contains(id(output.key())))
                    .toList();
            try (var transaction = ready.beginTransaction().orElseThrow()) {
                missing.forEach(transaction::send);
                transaction.commit().orElseThrow();
            }
            return missing.size();
        }
    }

    private static ByteBuffer id(byte @Nullable [] key) {
        return ByteBuffer.wrap(Objects.requireNonNull(key, "an output has no key, so its id is unknown"));
    }

    private static void readKeys(String servers, String topic, Consumer<byte[]> reader) {
        CommittedRecords.read(servers, topic, record -> {
            if (record.key() != null) {
                reader.accept(record.key());
            }
        });
    }
}
