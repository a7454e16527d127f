package io.github.kafkatxn.contract.share;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.WithThreeNodes.REPLICAS;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.loop.TransactionalLoop;
import io.github.kafkatxn.processor.ShareProcessor;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnResult;
import io.github.kafkatxn.share.TransactionalShareConsumer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** With Kafka's defaults, a share group skips the records that wait for it, and reads aborted ones. */
@WithKafka(nodes = 3, shareVersion = 3, properties = REPLICAS)
@Timeout(180)
class ShareGroupDefaultsTest {
    private static final String GROUP = "workers";
    private static final String RESET = "share.auto.offset.reset";
    private static final String ISOLATION = "share.isolation.level";

    private ReferenceCluster kafka;

    enum Api {
        PROCESSOR,
        LOOP,
        CONSUMER
    }

    @BeforeEach
    void createTopics(ReferenceCluster cluster) {
        kafka = cluster;
        kafka.createTopics("in", "dead");
        kafka.produce("in", "key", "waiting");
    }

    @ParameterizedTest
    @CsvSource({
        "PROCESSOR, configure-group=true, accept-group-defaults=true",
        "LOOP, configureGroup(), acceptGroupDefaults()",
        "CONSUMER, kafka-configs.sh, kafkatxn.accept.group.defaults=true"
    })
    void theDefaultsAreRefusedBeforeTheGroupHasAPosition(Api api, String configure, String accept) {
        assertThat(refusal(api, false))
                .get()
                .asString()
                .contains(RESET + "=latest", ISOLATION + "=read_uncommitted", configure, accept)
                .contains("--group workers --add-config " + RESET + "=earliest," + ISOLATION + "=read_committed");
        assertThat(kafka.requests().on(ApiKey.SHARE_GROUP_HEARTBEAT).count()).isZero();
        assertThat(kafka.requests().on(ApiKey.INCREMENTAL_ALTER_CONFIGS).count())
                .isZero();
    }

    @ParameterizedTest
    @EnumSource
    void theSameValuesAreAcceptedWithoutAWarningIfTheyAreSetForTheGroup(Api api) throws Exception {
        set(RESET, "latest");
        set(ISOLATION, "read_uncommitted");

        try (CapturedLog log = new CapturedLog()) {
            assertThat(refusal(api, false)).isEmpty();
            assertThat(log.lines("skips old records")).isEmpty();
        }
    }

    @ParameterizedTest
    @EnumSource
    void theApplicationCanAcceptTheDefaults(Api api) {
        assertThat(refusal(api, true)).isEmpty();
        assertThat(kafka.requests().on(ApiKey.INCREMENTAL_ALTER_CONFIGS).count())
                .isZero();
    }

    @Test
    void oneRemainingDefaultIsRefusedAndTheEditLeavesTheOtherSettingAlone() throws Exception {
        set(RESET, "latest");

        assertThat(refusal(Api.CONSUMER, false))
                .get()
                .asString()
                .contains("--add-config " + ISOLATION + "=read_committed")
                .doesNotContain(RESET);
    }

    @ParameterizedTest
    @EnumSource
    void unreadableSettingsOnlyCauseAWarning(Api api) {
        kafka.faults().on(ApiKey.DESCRIBE_CONFIGS).everyTime().answerWith(Errors.GROUP_AUTHORIZATION_FAILED);

        try (CapturedLog log = new CapturedLog()) {
            assertThat(refusal(api, false)).isEmpty();
            eventually("the warning")
                    .until(() -> !log.lines("of the share group " + GROUP).isEmpty());
        }
    }

    @ParameterizedTest
    @EnumSource
    void aBrokerThatHasNotAppliedTheCorrectionYetCausesNoRefusal(Api api) {
        kafka.configureShareGroup(GROUP);
        kafka.faults()
                .on(ApiKey.DESCRIBE_CONFIGS)
                .changeAnswer(
                        DescribeConfigsResponseData.class,
                        answer -> answer.results().stream()
                                .flatMap(result -> result.configs().stream())
                                .filter(config -> config.name().equals(RESET))
                                .forEach(config ->
                                        config.setValue("latest").setConfigSource(ConfigSource.DEFAULT_CONFIG.id())));

        assertThat(refusal(api, false)).isEmpty();
    }

    /** {@return the message, if the API does not start} */
    private Optional<String> refusal(Api api, boolean acceptsDefaults) {
        return switch (api) {
            case PROCESSOR -> ofProcessor(acceptsDefaults);
            case LOOP -> ofLoop(acceptsDefaults);
            case CONSUMER -> ofConsumer(acceptsDefaults);
        };
    }

    private Optional<String> ofProcessor(boolean acceptsDefaults) {
        var builder = ShareProcessor.builder(kafka.bootstrapServers(), GROUP)
                .on(Topic.of("in", Serdes::String, Serdes::String), (job, outputs) -> {})
                .deadLetterTopic("dead");
        try (ShareProcessor processor = (acceptsDefaults ? builder.acceptGroupDefaults() : builder).build()) {
            processor.start();
            eventually("the end of the checks")
                    .until(() -> processor.guarantee().isPresent()
                            || processor.stopReason().isPresent());
            return processor.stopReason().map(StopReason::message);
        }
    }

    private Optional<String> ofLoop(boolean acceptsDefaults) {
        ProducerSettings settings = ProducerSettings.builder()
                .bootstrapServers(kafka.bootstrapServers())
                .transactionalId("id")
                .build();
        var builder = TransactionalLoop.builder(settings, StringSerializer::new, StringSerializer::new);
        try (var loop = (acceptsDefaults ? builder.acceptGroupDefaults() : builder)
                .consumeShareGroup(GROUP, List.of("in"), StringDeserializer::new, StringDeserializer::new)) {
            return stopMessage(loop.transact(Duration.ofMillis(100), (jobs, outputs) -> {}));
        }
    }

    private Optional<String> ofConsumer(boolean acceptsDefaults) {
        Map<String, Object> properties = Map.of(
                "bootstrap.servers",
                kafka.bootstrapServers(),
                "group.id",
                GROUP,
                "kafkatxn.accept.group.defaults",
                Boolean.toString(acceptsDefaults));
        var created =
                TransactionalShareConsumer.createStrict(properties, new StringDeserializer(), new StringDeserializer());
        if (created.isSuccess()) {
            created.orElseThrow().close();
        }
        return stopMessage(created);
    }

    private static Optional<String> stopMessage(TxnResult<?> result) {
        result.error()
                .ifPresent(error -> assertThat(error.action()).as("%s", error).isEqualTo(Action.STOP));
        return result.error().map(TxnError::message);
    }

    private void set(String name, String value) throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()))) {
            var change = new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
            admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, GROUP), List.of(change)))
                    .all()
                    .get();
        }
    }
}
