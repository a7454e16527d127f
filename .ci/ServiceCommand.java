import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/** Runs the command for the service as the README prints it. The working directory is a copy of the quickstart. */
class ServiceCommand {
    private static final Path LOG = Path.of("service.log");

    public static void main(String[] args) throws Exception {
        String command = Files.readAllLines(Path.of("README.md")).stream()
                .filter(line -> line.startsWith("mvn ") && line.contains("TransferService"))
                .findFirst()
                .orElseThrow();
        var settings = ClusterSettings.builder().nodeProperty("auto.create.topics.enable", false);
        try (var kafka = ReferenceCluster.start(settings.build())) {
            kafka.createTopics("orders", "debits");
            kafka.produce("orders", "order-1", "{\"from\": \"A-1\", \"to\": \"B-1\", \"cents\": 100}");
            String properties = "bootstrap.servers=" + kafka.bootstrapServers() + "\nmonitoring.port=0\n";
            Files.writeString(Path.of("service.properties"), properties, StandardOpenOption.APPEND);
            Process service = new ProcessBuilder("bash", "-c", "exec " + command)
                    .redirectErrorStream(true)
                    .redirectOutput(LOG.toFile())
                    .start();
            try {
                awaitOutput(service, "WARN.* org.apache.kafka.*credits");
                awaitOutput(service, "WARN.* io.github.kafkatxn.*\\R.*topic credits does not exist");
                kafka.createTopics("credits");
                kafka.awaitLagZero("transfers", "orders");
                require(kafka.records("credits").size() == 1, "has not booked the order once");
                service.destroy();
                require(service.waitFor(1, TimeUnit.MINUTES), "has not ended after SIGTERM");
            } finally {
                service.destroyForcibly();
            }
        }
        System.out.println("The service has named its missing topic, booked the order, and stopped.");
    }

    private static void awaitOutput(Process service, String regex) throws Exception {
        for (int seconds = 0; !Pattern.compile(regex).matcher(output()).find(); seconds++) {
            require(seconds < 120 && !service.waitFor(1, TimeUnit.SECONDS), "has not printed " + regex);
        }
    }

    private static void require(boolean condition, String otherwise) throws Exception {
        if (!condition) {
            throw new AssertionError("The service " + otherwise + ". Its output:\n" + output());
        }
    }

    private static String output() throws Exception {
        return Files.readString(LOG, StandardCharsets.ISO_8859_1);
    }
}
