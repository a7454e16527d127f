package io.github.kafkatxn.standalone;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The web page, its data, and the requests that it rejects. */
@Timeout(120)
class ClusterPageTest {
    private final ReferenceCluster kafka =
            ReferenceCluster.start(ClusterSettings.builder().nodes(2).build());
    private final ClusterPage page = new ClusterPage(kafka, "localhost", "kafka.test", 0);
    private final HttpClient client = HttpClient.newHttpClient();

    @AfterEach
    void close() {
        page.close();
        kafka.close();
    }

    @Test
    void theStateContainsRecordsOfEachTransaction() throws Exception {
        kafka.createTopics("payments");
        kafka.produce("payments", "42", "{\"amount\": 100}");
        try (var producer = producer()) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("payments", "not yet")).get();

            assertThat(get("state").body())
                    .contains("\"status\":\"committed\"", "\"status\":\"open\"", "\"state\":\"Ongoing\"");
        }
    }

    @Test
    void theOverviewLeavesOutMarkersAndAbortedRecords() throws Exception {
        kafka.createTopics("payments");
        try (var producer = producer();
                Admin admin = Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()))) {
            producer.initTransactions();
            producer.beginTransaction();
            for (int i = 0; i < 300; i++) {
                producer.send(new ProducerRecord<>("payments", "aborted")).get();
            }
            producer.abortTransaction();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("payments", "committed")).get();
            producer.commitTransaction();
            var partition = new TopicPartition("payments", 0);
            admin.alterConsumerGroupOffsets("audit", Map.of(partition, new OffsetAndMetadata(0)))
                    .all()
                    .get();
            await().atMost(Duration.ofSeconds(60)).until(() -> kafka.state().lastStableOffset(partition) == 303);
        }

        assertThat(get("overview").body()).contains("\"lag\":{\"payments-0\":1}", "\"records\":1");
    }

    @Test
    @SuppressWarnings("removal") // A group without a consumer.
    void thePageDoesNotWaitForALateMarker() throws Exception {
        kafka.createTopics("payments");
        kafka.faults().on(ApiKey.WRITE_TXN_MARKERS).hold();
        try (var producer = producer()) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.sendOffsetsToTransaction(
                    Map.of(new TopicPartition("payments", 0), new OffsetAndMetadata(0)),
                    new ConsumerGroupMetadata("audit"));
            producer.commitTransaction();
        }
        FutureTask<List<String>> bodies = new FutureTask<>(
                () -> List.of(get("overview").body(), get("state").body()));

        new Thread(bodies).start();

        await().atMost(Duration.ofSeconds(60)).until(() -> {
            assertThat(Thread.getAllStackTraces().values().stream().flatMap(Stream::of))
                    .noneMatch(frame -> frame.getMethodName().equals("awaitMarkers"));
            return bodies.isDone();
        });
        assertThat(bodies.get()).allSatisfy(body -> assertThat(body).contains("audit"));
    }

    @Test
    void aButtonStopsANode() throws Exception {
        assertThat(post("faults/stop-node/1", "http://localhost:" + page.port()).body())
                .isEqualTo("Stopped node 1.");
        assertThat(kafka.runningNodes()).containsExactly(0);
        HttpResponse<String> repeated = post("faults/stop-node/1", "http://localhost:" + page.port());
        assertThat(repeated.statusCode()).isEqualTo(409);
        assertThat(repeated.body()).contains("node 1 is not running");
    }

    @Test
    void requestsOfOtherPagesAreRejected() throws Exception {
        assertThat(post("faults/stop-node/1", "http://example.org").statusCode())
                .isEqualTo(403);
        assertThat(kafka.runningNodes()).containsExactly(0, 1);
    }

    @ParameterizedTest
    @CsvSource({"localhost,200", "192.0.2.1,200", "[::1],200", "kafka.test,200", "localhost.example.org,403"})
    void theHostNameOfAnotherServerIsRejected(String host, int status) throws Exception {
        try (Socket socket = new Socket("localhost", page.port())) {
            String request = "GET /state HTTP/1.1\r\nHost: " + host + ":80\r\nConnection: close\r\n\r\n";
            socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));

            assertThat(socket.getInputStream()).asString(StandardCharsets.UTF_8).startsWith("HTTP/1.1 " + status);
        }
    }

    private KafkaProducer<String, String> producer() {
        return new KafkaProducer<>(
                Map.of("bootstrap.servers", kafka.bootstrapServers(), "transactional.id", "t"),
                new StringSerializer(),
                new StringSerializer());
    }

    private HttpResponse<String> get(String path) throws Exception {
        return client.send(HttpRequest.newBuilder(uri(path)).build(), HttpResponse.BodyHandlers.ofString());
    }

    private HttpResponse<String> post(String path, String origin) throws Exception {
        return client.send(
                HttpRequest.newBuilder(uri(path))
                        .header("Origin", origin)
                        .POST(HttpRequest.BodyPublishers.noBody())
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    private URI uri(String path) {
        return URI.create("http://localhost:" + page.port() + "/" + path);
    }
}
