package io.github.kafkatxn.contract.failure;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.deadletter.DeadLetters;
import io.github.kafkatxn.deadletter.LetterFilter;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.ShareProcessor;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.TxnResult;
import io.github.kafkatxn.share.TransactionalShareConsumer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.assertj.core.util.Throwables;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's message for a malformed {@code sasl.jaas.config} quotes a part of the password. No part shows it. */
@WithKafka
@Timeout(180)
class MalformedLoginTest {
    private static final String SECRET = "mQ2vLp7wZ";
    private static final String JAAS = "sasl.jaas.config";
    private static final String LOGIN = PlainLoginModule.class.getName() + " required username=\"app\" password=";
    private static final String MALFORMED = "malformed sasl.jaas.config";

    private final Map<String, Object> properties = new HashMap<>();
    private String servers;

    @BeforeEach
    void useSasl(ReferenceCluster kafka) {
        servers = kafka.bootstrapServers();
        properties.put("security.protocol", "SASL_PLAINTEXT");
        properties.put("sasl.mechanism", "PLAIN");
    }

    @ParameterizedTest
    @ValueSource(strings = {"\"K\"" + SECRET + "\";", "K " + SECRET + ";", "K;" + SECRET + " " + SECRET + ";"})
    void noResultAndNoLogLineHasThePassword(String password) {
        properties.put(JAAS, LOGIN + password);

        try (CapturedLog log = new CapturedLog()) {
            assertThat(List.of(
                            text(init()),
                            text(createShareConsumer()),
                            problemsAndStop(ExactlyOnceProcessor.builder(servers, "g")),
                            problemsAndStop(ShareProcessor.builder(servers, "g")),
                            countLetters()))
                    .allSatisfy(text -> assertThat(text).contains(MALFORMED).doesNotContain(SECRET));
            assertThat(log.lines(SECRET)).isEmpty();
        }
    }

    @Test
    void theLoginMayBeAPasswordObjectAndTheProtocolInLowerCase() {
        properties.put("security.protocol", "sasl_plaintext");
        properties.put(JAAS, new Password(LOGIN + "K " + SECRET + ";"));

        assertThat(text(init())).contains(MALFORMED).doesNotContain(SECRET);
    }

    /** A local profile can leave a template in the property, which Kafka does not read. */
    @Test
    void aClientWithoutSaslIgnoresAMalformedLogin() {
        properties.put("security.protocol", "PLAINTEXT");
        properties.put(JAAS, LOGIN + ";");

        assertThat(init().error()).isEmpty();
    }

    private TxnResult<?> init() {
        ProducerSettings settings = ProducerSettings.builder()
                .bootstrapServers(servers)
                .transactionalId("id")
                .properties(properties)
                .build();
        try (var producer = TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new)) {
            return producer.init();
        }
    }

    private TxnResult<?> createShareConsumer() {
        Map<String, Object> all = new HashMap<>(properties);
        all.put("bootstrap.servers", servers);
        all.put("group.id", "g");
        return TransactionalShareConsumer.createStrict(all, new StringDeserializer(), new StringDeserializer());
    }

    private String problemsAndStop(ProcessorBuilder<?> builder) {
        properties.forEach(builder::clientProperty);
        builder.on(Topic.of("in", Serdes::String, Serdes::String), (record, outputs) -> {});
        try (var processor = builder.deadLetterTopic("dead").build()) {
            String problems =
                    processor.preflight(Duration.ofMinutes(1), List.of()).toString();
            assertThat(problems).contains("ERROR", MALFORMED);
            processor.start();
            eventually("the stop").until(() -> processor.stopReason().isPresent());
            return problems + processor.stopReason();
        }
    }

    private String countLetters() {
        var builder = DeadLetters.builder(servers, "g", "dead");
        properties.forEach(builder::clientProperty);
        return Throwables.getStackTrace(catchThrowable(() -> builder.build().count(LetterFilter.all())));
    }

    private static String text(TxnResult<?> failed) {
        return Throwables.getStackTrace(catchThrowable(failed::orElseThrow));
    }
}
