import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/** Runs the command for a service as its README prints it. The working directory is a copy of the named example. */
class ServiceCommand {
    private static final Path LOG = Path.of("service.log");
    private static final String ORDER = "{\"from\": \"A-1\", \"to\": \"B-1\", \"cents\": 100}";
    private static final String TOKEN = "a-secret-token";

    public static void main(String[] args) throws Exception {
        String command = Files.readAllLines(Path.of("README.md")).stream()
                .filter(line -> line.startsWith("java -jar "))
                .findFirst()
                .orElseThrow();
        var settings = ClusterSettings.builder().nodeProperty("auto.create.topics.enable", false);
        try (var kafka = ReferenceCluster.start(settings.build())) {
            switch (args[0]) {
                case "quickstart" -> quickstart(command, kafka);
                case "spring-boot" -> springBoot(command, kafka);
                default -> throw new IllegalArgumentException(args[0] + " must be quickstart or spring-boot");
            }
        } finally {
            ProcessHandle.current().children().forEach(ProcessHandle::destroyForcibly);
        }
    }

    private static void quickstart(String command, ReferenceCluster kafka) throws Exception {
        kafka.createTopics("orders", "debits");
        kafka.produce("orders", "order-1", ORDER);
        String properties = "bootstrap.servers=" + kafka.bootstrapServers() + "\nmonitoring.port=0\n"
                + "monitoring.token=" + TOKEN + "\n";
        Files.writeString(Path.of("service.properties"), properties, StandardOpenOption.APPEND);
        Process service = start(command);
        awaitOutput(service, "ERROR: .*topic credits does not exist"); // the preflight check
        awaitOutput(service, "WARN.* org.apache.kafka.*credits");
        awaitOutput(service, "WARN.* io.github.kafkatxn(?!.*preflight).*\\R.*topic credits does not exist");
        kafka.createTopics("credits");
        awaitRecordsAndStop(service, kafka, "credits", 1);

        kafka.produce("orders", "order-2", ORDER);
        awaitRecordsAndStop(start(command + " an-instance-name"), kafka, "credits", 2);
        System.out.println("The service has named its missing topic, processed the orders, and stopped.");
    }

    private static void springBoot(String command, ReferenceCluster kafka) throws Exception {
        kafka.createTopics("orders", "payments", "notifications");
        kafka.produce("orders", "order-1", "{\"customer\": \"ada\", \"cents\": 250}");
        Process service = start(command.replaceFirst("(?<=bootstrap-servers=)\\S+", kafka.bootstrapServers())
                + " --server.port=0 --management.server.port=0");
        awaitRecordsAndStop(service, kafka, "payments", 1);
        System.out.println("The service has paid the order, and stopped.");
    }

    private static Process start(String command) throws Exception {
        return new ProcessBuilder("bash", "-c", "exec " + command)
                .redirectErrorStream(true)
                .redirectOutput(LOG.toFile())
                .start();
    }

    private static void awaitRecordsAndStop(Process service, ReferenceCluster kafka, String topic, int count)
            throws Exception {
        await(service, () -> kafka.records(topic).size() >= count, "has not processed the order");
        service.destroy();
        require(service.waitFor(1, TimeUnit.MINUTES), "has not ended after SIGTERM");
        require(kafka.records(topic).size() == count, "has processed an order twice");
        require(!output().contains(TOKEN), "has printed its token");
    }

    private static void awaitOutput(Process service, String regex) throws Exception {
        await(service, () -> Pattern.compile(regex).matcher(output()).find(), "has not printed " + regex);
    }

    private static void await(Process service, Callable<Boolean> condition, String otherwise) throws Exception {
        for (int seconds = 0; !condition.call(); seconds++) {
            require(seconds < 120 && !service.waitFor(1, TimeUnit.SECONDS), otherwise);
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
