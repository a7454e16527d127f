package io.github.kafkatxn.contract.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.contract.support.TopicsFixture;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.ShareProcessor;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.result.PreflightProblem;
import io.github.kafkatxn.result.PreflightProblem.Severity;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The preflight check has an error exactly if the start refuses the cluster. */
@Timeout(120)
class PreflightAndStartTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Topic<String, String> IN = TopicsFixture.strings("in");

    @Test
    @WithKafka(shareVersion = 2)
    void bothRefuseAShareProcessorThatCannotBeExactlyOnce(ReferenceCluster kafka) {
        try (ShareProcessor processor = shareProcessor(kafka).build()) {
            List<String> errors = errors(processor);
            processor.start();

            assertThat(errors).singleElement().asString().contains("KIP-1289");
            assertThat(ProcessorFixture.awaitStop(processor).message()).contains(errors.get(0));
        }
    }

    @Test
    @WithKafka(shareVersion = 3)
    void bothAcceptAShareProcessorOnAClusterWithItsFeatures(ReferenceCluster kafka) {
        try (ShareProcessor processor = shareProcessor(kafka).build()) {
            assertThat(errors(processor)).isEmpty();
            processor.start();

            ProcessorFixture.whileRunning(processor, () -> processor.guarantee().isPresent());
        }
    }

    @Test
    @WithKafka
    void brokersWithoutDescribeConfigsCauseOnlyAWarning(ReferenceCluster kafka) {
        kafka.createTopics("in", "out", "retry", "dead");
        kafka.produce("in", "key", "value");
        kafka.faults()
                .on(ApiKey.API_VERSIONS)
                .fromClients()
                .everyTime()
                .changeAnswer(
                        ApiVersionsResponseData.class,
                        answer -> answer.apiKeys().removeIf(api -> api.apiKey() == ApiKey.DESCRIBE_CONFIGS.id()));
        try (Processor processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "g")
                .retryTopic("retry", Duration.ofMinutes(1))
                .deadLetterTopic("dead")
                .on(IN, (record, outputs) -> outputs.send(TopicsFixture.strings("out"), record.key(), record.value()))
                .build()) {
            processor.createTopics(TIMEOUT);
            assertThat(processor.preflight(TIMEOUT, List.of("out")))
                    .allMatch(problem -> problem.severity() == Severity.WARNING)
                    .filteredOn(problem ->
                            problem.message().startsWith("Cannot check the settings of the library's topics"))
                    .hasSize(1);
            processor.start();

            ProcessorFixture.whileRunning(processor, () -> !kafka.records("out").isEmpty());
        }
    }

    /** One broker describes a new topic, and another one does not know it yet. */
    @Test
    @WithKafka
    void theStartWaitsForTheSettingsOfATopicThatCouldLoseRecords(ReferenceCluster kafka) throws Exception {
        kafka.createTopics("in", "dead");
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()))) {
            var compacted = new NewTopic("retry", 1, (short) 1).configs(Map.of("cleanup.policy", "compact"));
            admin.createTopics(List.of(compacted)).all().get();
        }
        kafka.faults().on(ApiKey.DESCRIBE_CONFIGS).fromClients().once().answerWith(Errors.UNKNOWN_TOPIC_OR_PARTITION);
        try (Processor processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "g")
                .retryTopic("retry", Duration.ofMinutes(1))
                .deadLetterTopic("dead")
                .on(IN, (record, outputs) -> {})
                .build()) {
            processor.start();

            assertThat(ProcessorFixture.awaitStop(processor).message()).contains("retry", "cleanup.policy");
        }
    }

    private static ProcessorBuilder<ShareProcessor> shareProcessor(ReferenceCluster kafka) {
        kafka.createTopics("in", "dead");
        kafka.configureShareGroup("g");
        return ShareProcessor.builder(kafka.bootstrapServers(), "g")
                .deadLetterTopic("dead")
                .on(IN, (record, outputs) -> {});
    }

    private static List<String> errors(Processor processor) {
        return processor.preflight(TIMEOUT, List.of()).stream()
                .filter(problem -> problem.severity() == Severity.ERROR)
                .map(PreflightProblem::message)
                .toList();
    }
}
