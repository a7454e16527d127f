package io.github.kafkatxn.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The differential tests compare the versions and features in this response with those of Apache Kafka. */
@Timeout(120)
class ApiVersionsTest {
    private static final Path REVIEWED = Path.of("src", "test", "resources", "request-versions.txt");

    @Test
    void theNodesListEveryApiKeyOfTheEnum() throws IOException {
        try (ReferenceCluster cluster = ReferenceCluster.start(
                        ClusterSettings.builder().shareVersion(3).build());
                RawClient client = RawClient.of(cluster)) {
            List<Short> listed = client.apiVersions().apiKeys().stream()
                    .map(api -> api.apiKey())
                    .sorted()
                    .toList();

            assertThat(ApiKey.values()).extracting(ApiKey::id).containsExactlyElementsOf(listed);
            assertThat(ApiKey.values())
                    .filteredOn(key -> key != ApiKey.TXN_SHARE_ACKNOWLEDGE)
                    .allSatisfy(
                            key -> assertThat(ApiKeys.valueOf(key.name()).id).isEqualTo(key.id()));
        }
    }

    /**
     * Most handlers offer each version that kafka-clients can encode. A newer kafka-clients therefore adds versions for
     * which they have no code. The differential tests do not notice that, because the new broker offers them too.
     */
    @Test
    void everyOfferedVersionIsReviewed() throws IOException {
        List<String> reviewed = Files.readAllLines(REVIEWED).stream()
                .filter(line -> !line.startsWith("#"))
                .toList();
        try (ReferenceCluster cluster = ReferenceCluster.start(
                        ClusterSettings.builder().shareVersion(3).build());
                RawClient client = RawClient.of(cluster)) {
            List<String> offered = client.apiVersions().apiKeys().stream()
                    .map(api -> handlerOf(api) + " " + api.minVersion() + "-" + api.maxVersion())
                    .toList();

            assertThat(offered)
                    .withFailMessage(
                            "The cluster now offers %s, but %s has %s. Read these handlers beside Kafka's definitions of"
                                    + " the request and the response (common/message/*.json in the jar of kafka-clients)."
                                    + " Implement each new version, or name what is left"
                                    + " out in the Javadoc, or limit versions(). Then update the file.",
                            without(offered, reviewed), REVIEWED, without(reviewed, offered))
                    .containsExactlyInAnyOrderElementsOf(reviewed);
        }
    }

    private static String handlerOf(ApiVersion api) {
        return Stream.of(ApiKey.values())
                .filter(key -> key.id() == api.apiKey())
                .flatMap(key -> Stream.of(key.name().split("_")))
                .map(word -> word.charAt(0) + word.substring(1).toLowerCase(Locale.ROOT))
                .collect(Collectors.joining("", "", "Handler"));
    }

    private static List<String> without(List<String> lines, List<String> others) {
        return lines.stream().filter(line -> !others.contains(line)).toList();
    }
}
