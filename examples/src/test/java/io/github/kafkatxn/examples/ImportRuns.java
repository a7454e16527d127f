package io.github.kafkatxn.examples;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** Runs {@link ImportFile} or {@link ImportFolder} in processes of its own. */
record ImportRuns(Class<?> program, String servers, Path folder) {
    ImportRuns(String servers, Path folder) {
        this(ImportFile.class, servers, folder);
    }

    /** Creates the topics, and runs the first start. */
    void prepare(int replicas) throws Exception {
        try (var admin = Admin.create(Map.of("bootstrap.servers", servers))) {
            Optional<Short> factor = Optional.of((short) replicas);
            admin.createTopics(List.of(
                            new NewTopic("lines", Optional.of(3), factor),
                            new NewTopic("import-checkpoints", Optional.of(1), factor)
                                    .configs(Map.of("cleanup.policy", "compact"))))
                    .all()
                    .get();
        }
        assertThat(finish("--first-start", 0)).contains("Ready to import");
    }

    /** Writes a checkpoint as an operator does. */
    static void setCheckpoint(ReferenceCluster kafka, String topic, String id, String checkpoint) throws Exception {
        Map<String, Object> properties = Map.of("bootstrap.servers", kafka.bootstrapServers());
        try (var producer = new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>(topic, 0, id, checkpoint)).get();
        }
    }

    static List<String> lines(int count) {
        return IntStream.rangeClosed(1, count).mapToObj(line -> "line " + line).toList();
    }

    /** {@return the path of the file} */
    String write(List<String> lines) throws IOException {
        return Files.write(folder.resolve("lines.txt"), lines).toString();
    }

    Process start(String argument) throws IOException {
        return command(argument).start();
    }

    ProcessBuilder command(String argument) {
        return new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx64m",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        program.getName(),
                        servers,
                        argument)
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("output").toFile());
    }

    /** {@return the output of a run that ends by itself with this status} */
    String finish(String argument, int status) throws Exception {
        int actual = exitStatus(start(argument));
        assertThat(actual).as(output()).isEqualTo(status);
        return output();
    }

    static int exitStatus(Process process) throws InterruptedException {
        try {
            return process.waitFor();
        } finally {
            process.destroyForcibly();
        }
    }

    String output() throws IOException {
        return Files.readString(folder.resolve("output"));
    }
}
