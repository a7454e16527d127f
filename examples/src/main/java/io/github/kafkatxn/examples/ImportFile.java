package io.github.kafkatxn.examples;

import static io.github.kafkatxn.result.TxnResult.repeat;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.NoCheckpointException;
import io.github.kafkatxn.result.TxnException;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;

/** Writes each line of a file to the topic "lines", exactly once. */
@SuppressWarnings("FutureReturnValueIgnored") // If a record fails, the commit fails.
public final class ImportFile {
    private static final TopicPartition CHECKPOINTS = new TopicPartition("import-checkpoints", 0);
    private TransactionalProducer<String, String> producer;

    public static void main(String[] args) throws IOException {
        if (args.length != 2) {
            System.err.println("Arguments: BOOTSTRAP_SERVERS (--first-start | FILE)");
            System.exit(2);
        }
        var application = new ImportFile(ProducerSettings.builder()
                .bootstrapServers(args[0])
                .transactionalId("import") // the same after a restart
                .build());
        try {
            repeat(application.producer::init, () -> true).orElseThrow();
            if (args[1].equals("--first-start")) {
                application.firstStart();
            } else {
                application.run(Path.of(args[1]));
            }
        } finally {
            application.producer.close();
        }
    }

    private ImportFile(ProducerSettings settings) {
        producer = TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new);
    }

    /** A command of its own, so that a restart can never begin the import again. */
    private void firstStart() {
        var last = repeat(() -> producer.lastCheckpoint(CHECKPOINTS), () -> true);
        if (!last.fold(checkpoint -> false, error -> error.cause() instanceof NoCheckpointException)) {
            throw new IllegalStateException("The import already has the checkpoint " + last.orElseThrow());
        }
        try (var transaction = producer.beginTransaction().orElseThrow()) {
            transaction.checkpoint(null, Lines.START);
            repeat(transaction::commit, () -> true).orElseThrow();
        }
        System.out.println("Ready to import");
    }

    private void run(Path file) throws IOException {
        while (true) {
            try (var reader = Files.newBufferedReader(file)) {
                importRest(new Lines(reader));
                return;
            } catch (TxnException e) {
                System.out.println(e.error().action() + ": " + e.error().message());
                switch (e.error().action()) {
                    case ABORT_AND_REPLAY, ABORT_AND_RESET_POSITIONS -> {} // importRest() has aborted.
                    case RECREATE ->
                        producer = repeat(producer::recreate, () -> true).orElseThrow();
                    case RETRY_CALL, STOP -> throw e;
                }
            }
        }
    }

    private void importRest(Lines lines) throws IOException {
        String last =
                repeat(() -> producer.lastCheckpoint(CHECKPOINTS), () -> true).orElseThrow();
        lines.skipTo(last);
        System.out.println("Starting after line " + lines.count);
        long reported = System.nanoTime();
        for (var records = lines.next(1000); !records.isEmpty(); records = lines.next(1000)) {
            try (var transaction = producer.beginTransaction().orElseThrow()) {
                records.forEach(transaction::send);
                transaction.checkpoint(last, lines.position());
                repeat(transaction::commit, () -> true).orElseThrow();
            }
            last = lines.position();
            if (System.nanoTime() - reported > 1_000_000_000) {
                System.out.println("Imported lines: " + lines.count);
                reported = System.nanoTime();
            }
        }
        System.out.println("Finished after line " + lines.count);
    }

    /** Its position is the number of lines that it has read, and their checksum. */
    private static final class Lines {
        static final String START = "0 0";
        private final BufferedReader reader;
        private final CRC32C checksum = new CRC32C();
        long count;

        Lines(BufferedReader reader) {
            this.reader = reader;
        }

        String position() {
            return count + " " + checksum.getValue();
        }

        List<ProducerRecord<String, String>> next(int most) throws IOException {
            var records = new ArrayList<ProducerRecord<String, String>>();
            String line;
            while (records.size() < most && (line = reader.readLine()) != null) {
                checksum.update((line + "\n").getBytes(UTF_8));
                records.add(new ProducerRecord<>("lines", Long.toString(++count), line));
            }
            return records;
        }

        void skipTo(String checkpoint) throws IOException {
            long imported = Long.parseLong(checkpoint.substring(0, checkpoint.indexOf(' ')));
            while (count < imported && !next(1).isEmpty()) {}
            if (!position().equals(checkpoint)) {
                throw new IllegalStateException("The file does not begin with the " + imported
                        + " imported lines; it has the position " + position());
            }
        }
    }
}
