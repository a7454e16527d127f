package io.github.kafkatxn.payments;

import static org.awaitility.Awaitility.await;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.processor.OutageException;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.TransactionPool;
import io.github.kafkatxn.spring.ProcessorCustomizer;
import io.github.kafkatxn.spring.Processors;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.builder.SpringApplicationBuilder;

/**
 * Causes incidents in the example services, and gives their scrapes to the rules of {@code deploy/alerts.yaml}. Each
 * service goes through all incidents in one run, because its start takes longer than most of them.
 */
@Tag("exhaustive")
@EnabledIf(
        value = "io.github.kafkatxn.payments.Promtool#isInstalled",
        disabledReason = "needs promtool (Debian: prometheus)")
class AlertRulesTest {
    private static final String PROCESSED = "kafka_txn_processed";
    private static final String LETTERS = "kafka_txn_dead_letters";
    private static final String LAG = "kafka_txn_lag";
    private static final String STUCK = "kafka_txn_stuck_age";
    private static final String OPEN = "kafka_txn_open_age";
    private static final String RESPONSES = "kafka_consumer_response_total";

    @AutoClose
    private static Quickstart quickstart;

    private static Promtool alerts;

    @AutoClose
    private final ReferenceCluster kafka = ReferenceCluster.start();

    private volatile boolean otherSystemIsDown;
    private ScrapedService service;
    private Timeline healthy;

    @BeforeAll
    static void compile(@TempDir Path folder) throws Exception {
        quickstart = new Quickstart(folder);
        alerts = new Promtool(folder);
    }

    /** Retention has deleted an order that no group has read. */
    @BeforeEach
    void createTopics() throws Exception {
        kafka.createTopics("orders:1", "orders-dead", "calls:1", "debits", "credits", "payments", "notifications");
        order(1, 100);
        var partition = new TopicPartition("orders", 0);
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()))) {
            for (String group : List.of("transfers", "payments")) {
                admin.alterConsumerGroupOffsets(group, Map.of(partition, new OffsetAndMetadata(0)))
                        .all()
                        .get();
            }
            admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(1)))
                    .all()
                    .get();
        }
    }

    @AfterEach
    void stop() throws Exception {
        kafka.faults().clear();
        if (service != null) {
            service.end().close();
        }
    }

    @Test
    void plainProcessor() throws Exception {
        service = quickstart.startProcessor(kafka.bootstrapServers(), this::callOtherSystem);
        commonIncidents("orders", "Outage", "PartitionStuck");
        stop();
        refuseProducers();
        service = quickstart.startProcessor(kafka.bootstrapServers(), this::callOtherSystem);
        failure();
    }

    @Test
    void plainLoop() throws Exception {
        service = quickstart.startLoop(kafka.bootstrapServers(), this::callOtherSystem);
        commonIncidents("orders", "PartitionStuck");
        stop();
        refuseProducers();
        service = quickstart.startLoop(kafka.bootstrapServers(), this::callOtherSystem);
        failure();
    }

    @Test
    void springBoot() throws Exception {
        // The transform of the payments needs no other system.
        ProcessorCustomizer calls = (name, builder) ->
                builder.on(Topic.of("calls", Serdes::String, Serdes::String), (call, outputs) -> callOtherSystem());
        var application = new SpringApplicationBuilder(PaymentsApplication.class)
                .initializers(context -> context.getBeanFactory().registerSingleton("calls", calls))
                .properties("server.port=0", "logging.level.root=warn", "spring.main.banner-mode=off")
                .run("--management.server.port=0", "--spring.kafka.bootstrap-servers=" + kafka.bootstrapServers());
        var processor = application.getBean(Processors.class).get("payments");
        String port = application.getEnvironment().getProperty("local.management.port");
        service = new ScrapedService(
                ScrapedService.at(port, "/actuator/prometheus"), processor::pause, processor::resume, application);
        commonIncidents("calls", "Outage", "PartitionStuck");
        refuseProducers();
        processor.restart();
        failure();
        TransactionPool<?, ?> pool = application.getBean(TransactionPool.class);
        failingPool(pool);
    }

    private void commonIncidents(String topicOfOutage, String... alertsOfOutage) throws Exception {
        Scrape first = scrapeWhen(scrape -> scrape.sum("position_resets") > 0 && scrape.sum(RESPONSES) > 0);
        alerts.assertFire(Timeline.START.repeat(1, Scrape.EMPTY, first), "PositionReset");
        healthyDayAndEndsOfProcesses();
        rejectedOrders();
        pause();
        foreignTransaction();
        outage(topicOfOutage, alertsOfOutage);
        slowCommit();
        silentBrokers();
        unreadableOrders();
    }

    private void healthyDayAndEndsOfProcesses() throws Exception {
        Scrape before = process(1, 0);
        Scrape after = process(20, 0);
        Scrape idle = scrapeWhen(scrape -> isIdle(scrape) && scrape.sum(RESPONSES) > after.sum(RESPONSES));
        healthy = Timeline.START.repeat(15, before, after);
        Timeline ended = healthy.withoutProcess(12);

        alerts.assertSilent(healthy.repeat(16 * 60, before, after).repeat(8 * 60, after, idle));
        // Scaling down, and a deployment that takes three minutes to replace the only instance.
        alerts.assertSilent(ended, healthy.repeat(12, before, after));
        alerts.assertSilent(ended, Timeline.START.withoutProcess(18).repeat(9, before, after));
        alerts.assertOnly(ended, "NoProcess");
    }

    private void rejectedOrders() throws Exception {
        Scrape before = scrapeWhen(AlertRulesTest::isIdle);
        Scrape few = process(97, 3);
        Scrape many = process(100, 25);
        Scrape single = process(0, 1);

        alerts.assertOnly(healthy.repeat(20, before, few), "DeadLetters");
        alerts.assertOnly(Timeline.START.repeat(1, many, single), "DeadLetters");
        alerts.assertOnly(healthy.repeat(3, few, many), "DeadLetters", "DeadLetterShare");
        // All letters precede the first scrape.
        alerts.assertOnly(Timeline.START.repeat(1, few, many), "DeadLetters", "DeadLetterShare");
    }

    private void pause() throws Exception {
        service.pause().run();
        Scrape before = scrapeWhen(scrape -> scrape.sum("state=\"paused\"") == 1 && isIdle(scrape));
        Scrape after = scrapeWhen(scrape -> scrape.sum(RESPONSES) > before.sum(RESPONSES));
        service.resume().run();

        alerts.assertOnly(healthy.repeat(12, before, after), "ProcessorNotRunning");
    }

    private void foreignTransaction() throws Exception {
        Map<String, Object> config = Map.of(
                "bootstrap.servers",
                kafka.bootstrapServers(),
                "transactional.id",
                "shop",
                "transaction.timeout.ms",
                600_000);
        try (var shop = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            shop.initTransactions();
            shop.beginTransaction();
            shop.send(new ProducerRecord<>("orders", json(100))).get();
            Scrape before = scrapeWhen(scrape -> scrape.sum(STUCK) > 0 && scrape.sum(LAG) == 1);
            order(20, 100);
            Scrape after = scrapeWhen(scrape -> scrape.sum(LAG) == 21 && scrape.sum(RESPONSES) > before.sum(RESPONSES));
            shop.abortTransaction();

            alerts.assertOnly(healthy.repeat(20, before, after), "PartitionStuck", "LagGrows");
        }
        scrapeWhen(AlertRulesTest::isIdle);
    }

    private void outage(String topic, String... expected) throws Exception {
        otherSystemIsDown = true;
        kafka.produce(topic, "key", json(100));
        Scrape before = scrapeWhen(scrape -> scrape.sum(STUCK) > 0);
        Scrape after = scrapeWhen(scrape -> scrape.sum(STUCK) > before.sum(STUCK) + 1
                && (!List.of(expected).contains("Outage") || scrape.sum("outages_running") > 0));
        otherSystemIsDown = false;

        alerts.assertFire(healthy.repeat(10, before, after), expected);
        scrapeWhen(scrape -> scrape.sum(PROCESSED) > after.sum(PROCESSED) && isIdle(scrape));
    }

    private void slowCommit() throws Exception {
        Scrape start = scrape();
        FaultRule commit = kafka.faults().on(ApiKey.END_TXN).everyTime().hold();
        order(1, 100);
        commit.awaitHit();
        Scrape before = scrapeWhen(scrape -> scrape.sum(OPEN) > 0);
        Scrape after = scrapeWhen(scrape -> scrape.sum(OPEN) > before.sum(OPEN));
        commit.remove();
        alerts.assertFire(healthy.repeat(5, before, after), "LongOpenTransaction");
        scrapeWhen(scrape -> scrape.sum(PROCESSED) > start.sum(PROCESSED));

        kafka.faults().on(ApiKey.END_TXN).once().answerWith(Errors.UNKNOWN_SERVER_ERROR);
        alerts.assertFire(healthy.repeat(1, start, process(1, 0)), "CommitsInDoubt");
    }

    private void silentBrokers() throws Exception {
        FaultRule silence = kafka.faults().onAny().everyTime().hold();
        // A connected consumer receives two responses to its fetches in this time.
        var before = new AtomicReference<Scrape>();
        var after = new AtomicReference<>(scrape());
        eventually().pollInterval(Duration.ofSeconds(1)).until(() -> {
            before.set(after.getAndSet(scrape()));
            return before.get().sum(RESPONSES) == after.get().sum(RESPONSES);
        });
        silence.remove();

        alerts.assertFire(healthy.repeat(5, before.get(), after.get()), "BrokersUnreachable");
    }

    private void unreadableOrders() throws Exception {
        for (int i = 0; i < 50; i++) {
            kafka.produce("orders", "key", "no JSON");
        }
        Scrape suspended = scrapeWhen(scrape -> scrape.sum("suspended") > 0);

        alerts.assertFire(healthy.repeat(3, suspended, suspended), "TooManyDeadLetters");
        alerts.assertNever(healthy.repeat(10, suspended, suspended), "Outage");
    }

    private void failure() throws Exception {
        Scrape failed = scrapeWhen(scrape -> scrape.sum("state=\"failed\"") == 1);

        alerts.assertFire(healthy.repeat(12, failed, failed), "ProcessorFailed", "ProcessorNotRunning");
    }

    private <K, V> void failingPool(TransactionPool<K, V> pool) throws Exception {
        Scrape before = scrape();
        kafka.faults().on(ApiKey.PRODUCE).everyTime().answerWith(Errors.TOPIC_AUTHORIZATION_FAILED);
        var _ = pool.run(Duration.ofSeconds(2), batch -> batch.send(new ProducerRecord<>("orders", null)));

        alerts.assertFire(
                healthy.repeat(10, before, scrapeWhen(scrape -> scrape.sum("failed_batches") > 0)), "PoolFails");
    }

    private void refuseProducers() {
        kafka.faults().on(ApiKey.INIT_PRODUCER_ID).everyTime().answerWith(Errors.INVALID_TRANSACTION_TIMEOUT);
    }

    private void callOtherSystem() {
        if (otherSystemIsDown) {
            throw new OutageException("the bank does not answer");
        }
    }

    /** {@return a scrape after the service has finished these orders} */
    private Scrape process(int good, int rejected) throws Exception {
        Scrape before = scrape();
        order(rejected, -1);
        order(good, 100);
        scrapeWhen(scrape -> scrape.sum(PROCESSED) == before.sum(PROCESSED) + good
                && scrape.sum(LETTERS) == before.sum(LETTERS) + rejected);
        return scrapeWhen(AlertRulesTest::isIdle);
    }

    private void order(int count, int cents) {
        for (int i = 0; i < count; i++) {
            kafka.produce("orders", "key", json(cents));
        }
    }

    /** {@return an order with the fields of both services} */
    private static String json(int cents) {
        return "{\"customer\":\"ada\",\"from\":\"A\",\"to\":\"B\",\"cents\":" + cents + "}";
    }

    private static boolean isIdle(Scrape scrape) {
        return scrape.sum(LAG) == 0 && scrape.sum(STUCK) == 0 && scrape.sum(OPEN) == 0;
    }

    private Scrape scrape() throws Exception {
        return Scrape.parse(service.meters().call(), Files.readString(Promtool.RULES));
    }

    private Scrape scrapeWhen(Predicate<Scrape> condition) {
        return eventually()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(250))
                .until(this::scrape, condition);
    }

    private static ConditionFactory eventually() {
        return await().atMost(Duration.ofSeconds(60)).dontCatchUncaughtExceptions();
    }
}
