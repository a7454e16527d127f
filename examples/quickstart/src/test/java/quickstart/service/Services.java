package quickstart.service;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.processor.RecordTransform;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Properties;

/** Starts the service for a test, and calls it. */
final class Services {
    static final String ORDER = "{\"from\": \"A-1\", \"to\": \"B-1\", \"cents\": 100}";

    private static final HttpClient HTTP = HttpClient.newHttpClient();

    private Services() {}

    static Properties properties(ReferenceCluster kafka) throws IOException {
        var properties = PropertiesFile.read(Path.of("service.properties"));
        properties.setProperty("bootstrap.servers", kafka.bootstrapServers());
        properties.setProperty("monitoring.port", "0");
        return properties;
    }

    static TransferService start(ReferenceCluster kafka, RecordTransform<String, Transfers.Order> transform)
            throws IOException {
        var service = new TransferService(properties(kafka), null, transform);
        service.processor.start();
        return service;
    }

    static List<String> keys(ReferenceCluster kafka, String topic) {
        return kafka.records(topic).stream().map(TopicRecord::key).toList();
    }

    static String get(Monitoring monitoring, String path) throws Exception {
        return send(request(monitoring, path));
    }

    static HttpRequest.Builder request(Monitoring monitoring, String path) {
        return HttpRequest.newBuilder(URI.create("http://localhost:" + monitoring.port() + path))
                .timeout(Duration.ofMinutes(1));
    }

    /** Returns the status and the body. */
    static String send(HttpRequest.Builder request) throws Exception {
        var response = HTTP.send(request.build(), BodyHandlers.ofString());
        return response.statusCode() + " " + response.body();
    }
}
