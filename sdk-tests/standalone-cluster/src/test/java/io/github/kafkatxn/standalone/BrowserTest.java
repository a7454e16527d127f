package io.github.kafkatxn.standalone;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.FaultRule;
import java.io.File;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.interactions.Actions;

/** Watches the page in a headless Chromium and presses its buttons. Needs {@code chromedriver} in the PATH. */
@Timeout(180)
@Tag("nightly")
class BrowserTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    @AutoClose("quit")
    private static ChromeDriver browser;

    private final ReferenceCluster kafka = ReferenceCluster.start(ClusterSettings.builder()
            .nodes(2)
            .nodeProperty("group.share.heartbeat.interval.ms", 100)
            .nodeProperty("group.share.record.lock.duration.ms", 180_000)
            .build());
    private final ClusterPage page = new ClusterPage(kafka, "localhost", "localhost", 0);

    @BeforeAll
    static void startBrowser() {
        File driver = Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
                .map(folder -> new File(folder, "chromedriver"))
                .filter(File::canExecute)
                .findFirst()
                .orElseGet(() -> Assumptions.abort("needs chromedriver in the PATH, and its browser"));
        ChromeOptions options = new ChromeOptions();
        options.addArguments("--headless", "--disable-gpu", "--disable-dev-shm-usage", "--disable-component-update");
        options.addArguments(
                "--disable-background-networking", "--disable-quic", "--disable-sync", "--window-size=1280,800");
        if (System.getProperty("user.name").equals("root")) {
            options.addArguments("--no-sandbox"); // As root, Chromium does not start with its sandbox.
        }
        browser = new ChromeDriver(
                new ChromeDriverService.Builder()
                        .usingDriverExecutable(driver)
                        .withTimeout(LIMIT)
                        .build(),
                options);
    }

    @AfterEach
    void close() {
        page.close();
        kafka.close();
    }

    @Test
    void thePageShowsEachStepOfATransactionWhileButtonsCauseFaults() throws Exception {
        kafka.createTopics("payments");
        try (var producer = new KafkaProducer<>(
                Map.<String, Object>of(
                        "bootstrap.servers",
                        kafka.bootstrapServers(),
                        "transactional.id",
                        "t",
                        "transaction.timeout.ms",
                        600_000),
                new StringSerializer(),
                new StringSerializer())) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("payments", "100 EUR")).get();
            open();
            awaitText("timeline", "Ongoing");
            awaitText("topics", "in 1 partition");

            int coordinator = kafka.leader(kafka.transactionPartition("t"));
            press("Move the transaction coordinators", "Moved");
            assertThat(kafka.leader(kafka.transactionPartition("t"))).isNotEqualTo(coordinator);

            FaultRule prepared = kafka.faults().onTransaction("t").holdBeforeMarkers();
            FaultRule marked = kafka.faults().onTransaction("t").holdBeforeComplete();
            producer.commitTransaction();
            prepared.awaitHit();
            awaitText("timeline", "PrepareCommit", "0 of 1 markers");
            follow("payments");
            awaitText("records", "open");

            prepared.release();
            marked.awaitHit();
            awaitText("records", "committed");
            follow("Transactions");
            follow("t");
            awaitText("steps", "Ongoing", "PrepareCommit", "1 of 1 markers");
            assertThat(text("steps")).doesNotContain("Complete");

            marked.release();
            awaitText("steps", "CompleteCommit");

            press("Lose the next response to a commit", "is lost");
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("payments", "200 EUR")).get();
            producer.abortTransaction();
            kafka.faults().verifyUsed();
            follow("Overview");
            awaitText("timeline", "aborted");
            follow("payments");
            awaitText("records", "aborted");
        }
        follow("Overview");
        press("Stop node " + kafka.leader(new TopicPartition("payments", 0)), "Stopped");
        awaitText("topics", "1 on stopped nodes");
        awaitText("problem", "A node is stopped");
    }

    @Test
    void thePageShowsGroupsAndTheExactTextOfRecords() throws Exception {
        kafka.createTopics("orders");
        kafka.produce("orders", "<b>key</b>", "{\"id\":12345678901234567890,\"a, b\":1.50}");
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()));
                var worker = new KafkaShareConsumer<>(
                        Map.<String, Object>of("bootstrap.servers", kafka.bootstrapServers(), "group.id", "workers"),
                        new StringDeserializer(),
                        new StringDeserializer())) {
            admin.alterConsumerGroupOffsets(
                            "<i>audit</i>", Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(0)))
                    .all()
                    .get();
            open();
            awaitText("groups", "<i>audit</i>", "orders-0: lag 1");
            follow("orders");
            awaitText("records", "<b>key</b>");
            browser.findElement(By.cssSelector("#records summary")).click();
            awaitText("records", "{\n  \"id\": 12345678901234567890,\n  \"a, b\": 1.50\n}");
            follow("Overview");

            worker.subscribe(List.of("orders"));
            // The share group starts at the end of the topic.
            await().atMost(LIMIT).pollInSameThread().until(() -> {
                kafka.produce("orders", null, "work");
                return !worker.poll(Duration.ofMillis(100)).isEmpty();
            });
            awaitText("groups", "workers", "acquired");
        }
    }

    @Test
    void thePageShowsAStuckPartitionAndTheExceptionOfADeadLetter() throws Exception {
        kafka.createTopics("dead:1");
        try (var producer = producer("writer");
                Admin admin = Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()))) {
            producer.initTransactions();
            producer.beginTransaction();
            var letter = new ProducerRecord<>("dead", "key", "\0\1");
            letter.headers()
                    .add("kafkatxn.dead-letter.exception", "shop.NoAccountException".getBytes(StandardCharsets.UTF_8));
            producer.send(letter).get();
            producer.commitTransaction();
            admin.alterConsumerGroupOffsets("audit", Map.of(new TopicPartition("dead", 0), new OffsetAndMetadata(0)))
                    .all()
                    .get();
        }
        open();

        awaitText("groups", "dead-0: lag 1, stuck at offset 0");
        follow("dead");
        awaitText("records", "exception", "NoAccountException", "0x0001");
    }

    @Test
    void theKeyboardPagesSearchesAndOpensARecord() throws Exception {
        kafka.createTopics("orders");
        IntStream.range(0, 30).forEach(i -> kafka.produce("orders", "a&b " + i, "value-" + i + "."));
        try (var producer = producer("writer")) {
            producer.initTransactions();
            producer.beginTransaction();
            var record = new ProducerRecord<String, String>("orders", null, null);
            record.headers().add("<u>name</u>", "<img src=x>".getBytes(StandardCharsets.UTF_8));
            producer.send(record).get();
            producer.commitTransaction();
        }
        open();
        awaitText("topics", "orders");

        tabTo("orders", Keys.ENTER);
        awaitText("records", "no key", "tombstone", "value-29.");
        tabTo("tombstone", Keys.ENTER);
        awaitText("records", "<u>name</u>", "<img src=x>");
        assertThat(text("records")).doesNotContain("undefined", "value-0.");

        kafka.produce("orders", "late", "late");
        press("Stop node " + (1 - kafka.leader(new TopicPartition("orders", 0))), "Stopped");
        awaitText("nodes", "Start node");
        assertThat(text("records")).contains("<img src=x>").doesNotContain("late");

        type("/");
        tabTo("Older", Keys.ENTER);
        awaitText("records", "value-10.", "value-0.");
        type("/", "a&b 7", Keys.ENTER);
        await().atMost(LIMIT)
                .untilAsserted(
                        () -> assertThat(text("records")).contains("value-7.").doesNotContain("value-6."));
    }

    @Test
    void theOverviewFitsTheWindowInBothColorSchemesAndFoldsIdleIds() {
        kafka.createTopics(IntStream.range(0, 40).mapToObj(i -> "topic-" + i).toArray(String[]::new));
        try (var producer = producer("<s>unused</s>")) {
            producer.initTransactions();
        }
        open();
        awaitText("idle", "1 idle transactional id");

        assertThat(browser.findElement(By.tagName("main")).getText()).doesNotContain("unused");
        assertThat(browser.executeScript("return document.documentElement.scrollHeight - innerHeight"))
                .isEqualTo(0L);
        assertThat(background("dark")).isNotEqualTo(background("light"));
        tabTo("1 idle transactional id", Keys.ENTER);
        awaitText("idle", "<s>unused</s>");
    }

    private static String background(String scheme) {
        browser.executeCdpCommand(
                "Emulation.setEmulatedMedia",
                Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", scheme))));
        return browser.findElement(By.tagName("body")).getCssValue("background-color");
    }

    private KafkaProducer<String, String> producer(String transactionalId) {
        return new KafkaProducer<>(
                Map.of("bootstrap.servers", kafka.bootstrapServers(), "transactional.id", transactionalId),
                new StringSerializer(),
                new StringSerializer());
    }

    /** Presses Tab until the element with this text has the focus, and then the key. */
    private static void tabTo(String text, Keys key) {
        for (int tabs = 0; !text.equals(browser.executeScript("return document.activeElement.textContent")); tabs++) {
            assertThat(tabs).as("presses of Tab to reach " + text).isLessThan(60);
            type(Keys.TAB);
        }
        type(key);
    }

    private static void type(CharSequence... keys) {
        new Actions(browser).sendKeys(keys).perform();
    }

    private static void follow(String link) {
        await().atMost(LIMIT)
                .pollDelay(Duration.ZERO)
                .until(() -> browser.findElements(By.linkText(link)), links -> !links.isEmpty())
                .get(0)
                .click();
    }

    private void open() {
        browser.get("http://localhost:" + page.port());
    }

    private static void press(String button, String message) {
        browser.findElement(By.xpath("//button[.='" + button + "']")).click();
        awaitText("message", message);
    }

    private static void awaitText(String id, String... parts) {
        await().atMost(LIMIT)
                .pollDelay(Duration.ZERO)
                .untilAsserted(() -> assertThat(text(id)).contains(parts));
    }

    private static String text(String id) {
        return browser.findElement(By.id(id)).getText();
    }
}
