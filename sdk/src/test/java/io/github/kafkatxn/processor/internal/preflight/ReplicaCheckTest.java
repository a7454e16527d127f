package io.github.kafkatxn.processor.internal.preflight;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.result.PreflightProblem;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.event.EventRecordingLogger;
import org.slf4j.event.Level;
import org.slf4j.event.SubstituteLoggingEvent;
import org.slf4j.helpers.SubstituteLogger;

class ReplicaCheckTest {

    @ParameterizedTest
    @CsvSource({
        "1, writable,    WARN, has only one replica",
        "1, writable,    WARN, With Apache Kafka 4.3.0 to 4.3.2 and 4.4.0",
        "1, denied,      WARN, has only one replica",
        "1, timeout,     WARN, has only one replica",
        "1, read-only,   INFO, has only one replica",
        "1, missing,     INFO, has only one replica",
        "1, unsupported, INFO, has only one replica",
        "3, writable,    WARN, has min.insync.replicas=1",
        "3, read-only,   INFO, has min.insync.replicas=1",
        "3, timeout,     WARN, Cannot check the topic payments",
        "3, unsupported, INFO, Cannot check the topic payments"
    })
    void theLogWarnsOnlyIfTheUserMayBeAbleToChangeTheTopic(int replicas, String setting, Level level, String message) {
        Findings findings = new Findings();
        Queue<SubstituteLoggingEvent> log = new ArrayDeque<>();

        ReplicaCheck.check(topic(replicas), () -> config(setting), findings);
        findings.log(new EventRecordingLogger(new SubstituteLogger("test", log, false), log), "processor");

        assertThat(findings.problems())
                .singleElement()
                .returns(PreflightProblem.Severity.WARNING, PreflightProblem::severity)
                .asString()
                .contains(message);
        assertThat(log).singleElement().returns(level, SubstituteLoggingEvent::getLevel);
        assertThat(log.element().getArguments().toString()).contains(message);
    }

    @ParameterizedTest
    @CsvSource({"missing", "denied"})
    void anUnknownSettingOfAReplicatedTopicIsNoProblem(String setting) {
        Findings findings = new Findings();

        ReplicaCheck.check(topic(3), () -> config(setting), findings);

        assertThat(findings.problems()).isEmpty();
    }

    private static TopicDescription topic(int replicas) {
        List<Node> nodes = IntStream.range(0, replicas)
                .mapToObj(id -> new Node(id, "localhost", 1))
                .toList();
        return new TopicDescription("payments", false, List.of(new TopicPartitionInfo(0, nodes.get(0), nodes, nodes)));
    }

    private static Config config(String setting) {
        return switch (setting) {
            case "denied" -> throw new TopicAuthorizationException("denied");
            case "timeout" -> throw new TimeoutException("no answer");
            case "unsupported" -> throw new UnsupportedVersionException("no DescribeConfigs");
            case "missing" -> new Config(List.of());
            default ->
                new Config(List.of(new ConfigEntry(
                        "min.insync.replicas",
                        "1",
                        ConfigEntry.ConfigSource.DEFAULT_CONFIG,
                        false,
                        setting.equals("read-only"),
                        List.of(),
                        ConfigEntry.ConfigType.INT,
                        "")));
        };
    }
}
