package io.github.kafkatxn.contract.deadletter;

import static io.github.kafkatxn.deadletter.LetterFilter.all;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ManualClock;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.deadletter.DeadLetters;
import io.github.kafkatxn.deadletter.DeadLettersException;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.Topic;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The brokers have forgotten the transactional id of the last replay. The default state topic is "dead-state". */
class SecondStateTest {
    private static final String HEADER = "kafkatxn.dead-letter.";
    private static final Duration LIMIT = Duration.ofSeconds(60);

    private final ManualClock clock = new ManualClock();

    @AutoClose
    private final ReferenceCluster kafka = ReferenceCluster.start(ClusterSettings.builder()
            .nodes(1)
            .clock(clock)
            .nodeProperty("transactional.id.expiration.ms", 3_600_000)
            .build());

    @BeforeEach
    void createTopics() {
        kafka.createTopics("orders:1", "dead:1", "replays:1");
    }

    @ParameterizedTest
    @CsvSource({
        "shop-letters, shop-letters, dead-state",
        "shop-letters, shop-letters, shop-leters",
        "shop-letters, dead-state, shop-letters",
        ", dead-state, dead-states"
    })
    void aCallWithAnotherStateTopicReplaysNothingAgain(String named, String first, String second) throws Exception {
        writeLetter("shop", named);
        letters("shop", first).replay(all());
        forgetTransactionalIds();
        writeLetter("shop", named);
        DeadLetters wrong = letters("shop", second);

        for (Runnable call : new Runnable[] {
            () -> wrong.replay(all()),
            () -> wrong.discard(all()),
            () -> wrong.dryRun().replay(all())
        }) {
            DeadLettersException refusal = catchThrowableOfType(DeadLettersException.class, call::run);
            assertThat(refusal.kind()).isEqualTo(DeadLettersException.Kind.STATE_LOST);
            assertThat(refusal).hasMessageContaining("The topic " + first + " has them");
        }

        assertThat(letters("shop", first).replay(all()).count()).isEqualTo(1);
        assertThat(kafka.records("replays")).hasSize(2);
    }

    @Test
    void aSecondGroupBeginsAStateOfItsOwn() throws Exception {
        writeLetter("audit", null);
        letters("audit", "dead-state").discard(all());
        writeLetter("shop", "shop-letters");

        assertThat(letters("shop", "shop-letters").replay(all()).count()).isEqualTo(1);
    }

    @Test
    void anOperatorCanLeaveAStateTopicOnPurpose() throws Exception {
        letters("shop", "dead-state").discard(all());
        forgetTransactionalIds();
        writeLetter("shop", "shop-letters");

        letters("shop", "shop-letters").acceptLostState();

        assertThat(letters("shop", "shop-letters").replay(all()).count()).isEqualTo(1);
    }

    @Test
    void theOpenTransactionOfAnotherGroupDoesNotBlockAFirstReplay() throws Exception {
        letters("audit", "dead-state").prepare();
        writeLetter("shop", "shop-letters");
        Map<String, Object> properties =
                Map.of("bootstrap.servers", kafka.bootstrapServers(), "transactional.id", "audit");
        try (var crashed = new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer())) {
            crashed.initTransactions();
            crashed.beginTransaction();
            crashed.send(new ProducerRecord<>("dead-state", "entry", "")).get();

            assertThat(letters("shop", "shop-letters").replay(all()).count()).isEqualTo(1);
        }
    }

    @Test
    void aStateTopicCanBeRenamedBeforeItsFirstUse() throws Exception {
        writeLetter("shop", "first-name");
        letters("shop", "first-name").prepare();
        writeLetter("shop", "no topic's name");
        writeLetter("shop", "second-name");

        assertThat(letters("shop", "second-name").replay(all()).count()).isEqualTo(3);
    }

    @ParameterizedTest
    @CsvSource({"shop-letters, shop-letters", "dead-state,"})
    void aProcessorNamesOnlyAStateTopicThatIsNotTheDefault(String configured, String named) throws Exception {
        kafka.produce("orders", "key", "order");
        try (var processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "shop")
                .on(Topic.of("orders", Serdes::String, Serdes::String), (order, outputs) -> {
                    throw new RejectedRecordException("a bad order");
                })
                .deadLetterTopic("dead")
                .deadLetterStateTopic(configured)
                .consumerProperty("group.protocol", "consumer")
                .build()) {
            processor.start();
            await().atMost(LIMIT).until(() -> !kafka.records("dead").isEmpty());
        }

        Map<String, String> written =
                new LinkedHashMap<>(kafka.records("dead").get(0).headers());
        written.replace(HEADER + "timestamp", "1000");
        assertThat(written).isEqualTo(headers("shop", named));
    }

    private void writeLetter(String group, String stateTopic) throws IOException {
        Map<String, byte[]> headers = new LinkedHashMap<>();
        headers(group, stateTopic).forEach((name, value) -> headers.put(name, value.getBytes(UTF_8)));
        kafka.produce("dead", null, new byte[1], headers);
    }

    private Map<String, String> headers(String group, String stateTopic) throws IOException {
        Map<String, String> headers = new LinkedHashMap<>();
        try (var sample = getClass().getResourceAsStream("/samples/state-topic-header-1/headers.txt")) {
            new String(sample.readAllBytes(), UTF_8)
                    .lines()
                    .map(line -> line.split("=", 2))
                    .forEach(header -> headers.put(header[0], header[1]));
        }
        headers.replace(HEADER + "group", group);
        headers.computeIfPresent(HEADER + "state-topic", (name, sample) -> stateTopic);
        return headers;
    }

    private DeadLetters letters(String group, String stateTopic) {
        return DeadLetters.builder(kafka.bootstrapServers(), group, "dead")
                .replayTopic("replays")
                .stateTopic(stateTopic)
                .build();
    }

    private void forgetTransactionalIds() {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()))) {
            await().atMost(LIMIT).until(() -> {
                clock.advance(Duration.ofHours(2));
                return admin.listTransactions().all().get().isEmpty();
            });
        }
    }
}
