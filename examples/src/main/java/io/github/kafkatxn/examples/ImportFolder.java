package io.github.kafkatxn.examples;

import static io.github.kafkatxn.result.TxnResult.repeat;

import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;

/** Imports each file of a folder exactly once, and moves it to the subfolder "done". */
public record ImportFolder(ImportFile importer, Path folder, Path done) {
    public static void main(String[] args) throws IOException {
        if (args.length != 2) {
            System.err.println("Arguments: BOOTSTRAP_SERVERS (--first-start | FOLDER)");
            System.exit(2);
        }
        var settings = ProducerSettings.builder()
                .bootstrapServers(args[0])
                .transactionalId("import-folder")
                .build();
        try (var producer = TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new)) {
            repeat(producer::init, () -> true).orElseThrow();
            var importer = new ImportFile(producer, new TopicPartition("folder-checkpoints", 0));
            if (args[1].equals("--first-start")) {
                importer.firstStart();
            } else {
                Path folder = Path.of(args[1]).toRealPath();
                Path done = Files.createDirectories(folder.resolve("done"));
                importer.run(new ImportFolder(importer, folder, done)::importAll);
            }
        }
    }

    private void importAll() throws IOException {
        String last = importer.lastCheckpoint();
        if (!last.equals(ImportFile.START)) {
            finish(last.split(" ", 3)[2]);
        }
        for (String name : waitingFiles()) {
            if (Files.exists(done.resolve(name))) {
                throw new IllegalStateException(
                        "A file " + name + " is already imported. Remove or rename the new one");
            }
            finish(name);
        }
    }

    /** A crash can happen between any two of these steps. */
    private void finish(String name) throws IOException {
        if (!Files.exists(done.resolve(name))) {
            System.out.println("Importing " + name);
            importer.importRest(folder.resolve(name), true, " " + name);
            Files.move(folder.resolve(name), done.resolve(name), StandardCopyOption.ATOMIC_MOVE);
        }
        // Otherwise a power failure could undo the move after the checkpoint has forgotten the file.
        writeToDisk(done);
        writeToDisk(folder);
        importer.commit(List.of(), importer.lastCheckpoint(), ImportFile.START);
    }

    private List<String> waitingFiles() throws IOException {
        try (var files = Files.list(folder)) {
            return files.filter(Files::isRegularFile)
                    .map(file -> file.getFileName().toString())
                    .filter(name -> !name.startsWith("."))
                    .sorted()
                    .toList();
        }
    }

    private static void writeToDisk(Path directory) throws IOException {
        if (File.separatorChar == '/') { // On Windows, Java cannot open a folder.
            try (var channel = FileChannel.open(directory)) {
                channel.force(true);
            }
        }
    }
}
