package io.github.kafkatxn.contract.failure;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.KafkaTarget;
import io.github.kafkatxn.contract.support.ReferenceClusterTarget;
import io.github.kafkatxn.contract.support.ShareFixture;
import io.github.kafkatxn.producer.ProducerSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.provider.FileConfigProvider;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** A config provider reads the login from a file. At first the file has the user "old". */
abstract class LoginFixture extends ShareFixture {
    static final Duration TIMEOUT = Duration.ofSeconds(60);
    static final int SESSION_MILLIS = 600_000;

    @AutoClose
    final ReferenceCluster cluster = ReferenceCluster.start(ClusterSettings.builder()
            .nodes(nodes())
            .shareVersion(3)
            .nodeProperty("auto.create.topics.enable", false)
            .nodeProperty("group.consumer.session.timeout.ms", SESSION_MILLIS)
            .superUser("admin", "admin-secret")
            .superUser("old", "old-secret")
            .superUser("new", "new-secret")
            .build());

    final KafkaTarget target = new ReferenceClusterTarget(cluster, 2, true);

    Path file;
    Map<String, Object> client;

    int nodes() {
        return 1;
    }

    @BeforeEach
    void writeOldLogin(@TempDir Path folder) throws IOException {
        file = folder.resolve("login.properties");
        write("old");
        client = new HashMap<>(target.clientConfig());
        client.put("config.providers", "file");
        client.put("config.providers.file.class", FileConfigProvider.class.getName());
        client.put("sasl.jaas.config", "${file:" + file + ":login}");
    }

    @AfterEach
    void removeFaults() {
        cluster.faults().clear();
    }

    ProducerSettings producerSettings() {
        return ProducerSettings.builder()
                .properties(client)
                .transactionalId(unique("producer"))
                .build();
    }

    static String login(String user) {
        return PlainLoginModule.class.getName() + " required username=\"" + user + "\" password=\"" + user
                + "-secret\";";
    }

    void write(String user) throws IOException {
        Path next = file.resolveSibling("next");
        Files.writeString(next, "login=" + login(user));
        Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
    }

    FaultRule refuseOldLogin() {
        return cluster.faults()
                .on(ApiKey.SASL_AUTHENTICATE)
                .where(
                        SaslAuthenticateRequestData.class,
                        login -> new String(login.authBytes(), UTF_8).endsWith("old-secret"))
                .everyTime()
                .answerWith(Errors.SASL_AUTHENTICATION_FAILED);
    }

    List<String> values(String topic) {
        return cluster.records(topic).stream().map(TopicRecord::value).toList();
    }
}
