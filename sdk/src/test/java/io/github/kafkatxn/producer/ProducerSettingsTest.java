package io.github.kafkatxn.producer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.resilience4j.retry.RetryConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.config.provider.FileConfigProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class ProducerSettingsTest {

    @Test
    void theTransactionalIdIsTrimmedAsByTheClient() {
        ProducerSettings settings = ProducerSettings.builder()
                .bootstrapServers("localhost:9092")
                .transactionalId(" payments ")
                .build();

        assertThat(settings.transactionalId()).isEqualTo("payments");
    }

    @Test
    void theAdviceForALongLingerNamesADeliveryTimeoutThatIsAccepted() {
        assertThatThrownBy(() -> valid().property("linger.ms", 600)
                        .property("delivery.timeout.ms", 1_000)
                        .build())
                .hasMessageEndingWith("set delivery.timeout.ms to 1200");

        ProducerSettings corrected = valid().property("linger.ms", 600)
                .property("delivery.timeout.ms", 1_200)
                .build();

        assertThat(corrected.properties()).containsEntry("request.timeout.ms", 600);
    }

    @Test
    void hasDefaultsForTransactions() {
        ProducerSettings settings = valid().build();

        assertThat(settings.properties())
                .containsEntry("bootstrap.servers", "localhost:9092")
                .containsEntry("transactional.id", "id")
                .containsEntry("enable.idempotence", true)
                .containsEntry("acks", "all")
                .containsEntry("linger.ms", 5)
                .containsEntry("batch.size", 65_536)
                .containsEntry("retry.backoff.ms", 2)
                .containsEntry("transaction.timeout.ms", 60_000)
                .containsEntry("delivery.timeout.ms", 45_000)
                .containsEntry("request.timeout.ms", 15_000);
        assertThat(settings.properties())
                .hasEntrySatisfying("max.block.ms", value -> assertThat(value).hasToString("10000"));
        assertThat(settings.transactionalId()).isEqualTo("id");
        assertThat(settings.transactionTimeout()).isEqualTo(Duration.ofSeconds(60));
        assertThat(settings.callTimeout()).isEqualTo(Duration.ofSeconds(45));
        assertThat(settings.closeTimeout()).isEqualTo(Duration.ofSeconds(10));
        assertThat(settings.listeners()).isEmpty();
    }

    @Test
    void variablesAreReplacedByTheValuesOfTheirProvider(@TempDir Path folder) throws IOException {
        Path file = Files.writeString(folder.resolve("kafka.properties"), "timeout=1234\npod=pod-0");
        ProducerSettings settings = valid().property("config.providers", "file")
                .property("config.providers.file.class", FileConfigProvider.class.getName())
                .property("request.timeout.ms", "${file:" + file + ":timeout}")
                .transactionalId("${file:" + file + ":pod}")
                .build();

        assertThat(settings.properties()).containsEntry("request.timeout.ms", "1234");
        assertThat(settings.transactionalId()).isEqualTo("pod-0");
    }

    /** {@code delivery.timeout.ms} must not be longer than {@code transaction.timeout.ms}. */
    @Test
    void defaultsFollowTheTransactionTimeout() {
        for (int millis : new int[] {1, 2, 3, 10, 100, 1_000, 10_000, 60_000, 900_000}) {
            Map<String, Object> properties = valid().transactionTimeout(Duration.ofMillis(millis))
                    .build()
                    .properties();
            assertThat((Integer) properties.get("delivery.timeout.ms"))
                    .as("transaction timeout %s", millis)
                    .isPositive()
                    .isLessThanOrEqualTo(millis);
        }
        assertThat(valid().callTimeout(Duration.ofMillis(50)).build().properties())
                .hasEntrySatisfying(
                        "max.block.ms",
                        value -> assertThat(((Number) value).longValue()).isEqualTo(50));
    }

    @Test
    void theDefaultCallTimeoutGrowsWithMaxBlock() {
        ProducerSettings settings =
                valid().build().toBuilder().property("max.block.ms", "60000").build();

        assertThat(settings.callTimeout()).isEqualTo(Duration.ofMinutes(1));
    }

    @Test
    void givenPropertiesReplaceTheDefaults() {
        assertThat(valid().property("linger.ms", 7)
                        .property("compression.type", "lz4")
                        .properties(Map.of("max.block.ms", "8000"))
                        .build()
                        .properties())
                .containsEntry("linger.ms", 7)
                .containsEntry("compression.type", "lz4")
                .containsEntry("max.block.ms", "8000");
    }

    @Test
    void fixedPropertiesMayBeSetToTheirFixedValues() {
        assertThat(valid().property("enable.idempotence", "True ")
                        .property("acks", "-1")
                        .property("transaction.two.phase.commit.enable", false)
                        .build()
                        .properties())
                .containsEntry("acks", "all");
        assertThat(ProducerSettings.builder()
                        .bootstrapServers("localhost:9092")
                        .property("transactional.id", "by property")
                        .build()
                        .transactionalId())
                .isEqualTo("by property");
    }

    @Test
    void toBuilderKeepsTheOtherSettings() {
        TransactionListener listener = new TransactionListener() {};
        RetryConfig retry = RetryConfig.custom().maxAttempts(3).build();
        ProducerSettings settings = valid().property("linger.ms", 7)
                .callTimeout(Duration.ofSeconds(11))
                .closeTimeout(Duration.ofSeconds(12))
                .retry(retry)
                .listener(listener)
                .listener(listener)
                .build();

        ProducerSettings other = settings.toBuilder()
                .transactionalId("other")
                .transactionTimeout(Duration.ofSeconds(8))
                .build();

        assertThat(other.transactionalId()).isEqualTo("other");
        assertThat(other.properties())
                .containsEntry("transactional.id", "other")
                .containsEntry("linger.ms", 7)
                .as("default that depends on the new transaction timeout")
                .containsEntry("delivery.timeout.ms", 6_000);
        assertThat(other.callTimeout()).isEqualTo(Duration.ofSeconds(11));
        assertThat(other.closeTimeout()).isEqualTo(Duration.ofSeconds(12));
        assertThat(other.retry()).isSameAs(retry);
        assertThat(other.listeners()).containsExactly(listener);
        assertThat(settings.transactionalId()).isEqualTo("id");
    }

    @Test
    void isImmutable() {
        ProducerSettings.Builder builder = valid();
        ProducerSettings settings = builder.build();
        builder.property("linger.ms", 7).listener(new TransactionListener() {});

        assertThat(settings.properties()).containsEntry("linger.ms", 5);
        assertThat(settings.listeners()).isEmpty();
        assertThatThrownBy(() -> settings.properties().clear()).isInstanceOf(UnsupportedOperationException.class);
    }

    static Stream<Arguments> invalidSettings() {
        return Stream.of(
                invalid(b -> b.property("enable.idempotence", false), "enable.idempotence=false", "always true"),
                invalid(b -> b.property("acks", "1"), "acks=1", "always all"),
                invalid(
                        b -> b.property("transaction.two.phase.commit.enable", true),
                        "transaction.two.phase.commit.enable=true",
                        "always false"),
                invalid(
                        b -> b.property("delivery.timeout.ms", 60_001),
                        "delivery.timeout.ms=60001",
                        "at most transaction.timeout.ms=60000"),
                invalid(
                        b -> b.property("linger.ms", 35_000),
                        "linger.ms=35000 plus request.timeout.ms=15000",
                        "at most delivery.timeout.ms=45000"),
                invalid(
                        b -> b.callTimeout(Duration.ofSeconds(30)).property("max.block.ms", 30_001),
                        "max.block.ms=30001",
                        "at most",
                        "30000 ms"),
                invalid(b -> b.property("max.block.ms", 0), "max.block.ms=0", "from 1 to"),
                invalid(b -> b.property("retries", 0), "retries=0", "delivery.timeout.ms"),
                invalid(
                        b -> b.property("max.in.flight.requests.per.connection", 6),
                        "max.in.flight.requests.per.connection=6",
                        "from 1 to 5"),
                invalid(b -> b.property("transaction.timeout.ms", 0), "transaction.timeout.ms=0", "at least 1"),
                invalid(b -> b.property("transaction.timeout.ms", -5), "transaction.timeout.ms=-5", "at least 1"),
                invalid(b -> b.property("batch.size", "many"), "many", "batch.size"),
                invalid(
                        b -> b.property("batch.size", 1 << 30).property("buffer.memory", 1L << 31),
                        "batch.size=1073741824",
                        "below 1073741824"),
                invalid(b -> b.property("buffer.memory", 65_535), "batch.size=65536", "at most buffer.memory=65535"),
                invalid(b -> b.property("compression.type", "zip"), "zip", "compression.type"),
                invalid(b -> b.bootstrapServers("localhost"), "bootstrap.servers=localhost", "host:port"),
                invalid(b -> b.bootstrapServers("a:9092,b"), "bootstrap.servers=a:9092,b", "host:port"),
                invalid(b -> b.bootstrapServers("a:90920"), "bootstrap.servers=a:90920", "host:port"),
                invalid(b -> b.bootstrapServers("a:90929092909"), "bootstrap.servers=a:90929092909", "host:port"),
                invalid(b -> b.property("request.timeout.ms", 0), "request.timeout.ms=0", "at least 1"),
                invalid(
                        b -> b.property("linger.ms", Long.MAX_VALUE),
                        "linger.ms=" + Long.MAX_VALUE + " must be at most delivery.timeout.ms"),
                invalid(b -> b.transactionalId("x".repeat(40_000)), "transactional.id", "at most 10000"),
                invalid(b -> b.transactionalId(" "), "transactional.id is missing"));
    }

    @ParameterizedTest
    @MethodSource("invalidSettings")
    void buildRejectsAnInvalidValueAndNamesTheAllowedOnes(Consumer<ProducerSettings.Builder> change, String[] words) {
        ProducerSettings.Builder builder = valid();
        change.accept(builder);

        assertThatThrownBy(builder::build)
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll(words);
    }

    @Test
    void buildNamesAMissingSetting() {
        assertThatThrownBy(
                        () -> ProducerSettings.builder().transactionalId("id").build())
                .hasMessageContaining("bootstrap.servers is missing");
        assertThatThrownBy(() -> ProducerSettings.builder()
                        .bootstrapServers("localhost:9092")
                        .build())
                .hasMessageContaining("transactional.id is missing");
    }

    @Test
    void settersRejectInvalidDurationsAndNull() {
        for (Duration invalid : new Duration[] {
            Duration.ZERO,
            Duration.ofMillis(-1),
            Duration.ofNanos(10),
            Duration.ofDays(30),
            Duration.ofSeconds(-3),
            ChronoUnit.FOREVER.getDuration()
        }) {
            assertThatThrownBy(() -> valid().callTimeout(invalid))
                    .hasMessageContainingAll("callTimeout=" + invalid, "from 1 ms to 2147483647 ms");
            assertThatThrownBy(() -> valid().closeTimeout(invalid)).hasMessageContaining("closeTimeout=" + invalid);
            assertThatThrownBy(() -> valid().transactionTimeout(invalid))
                    .hasMessageContaining("transactionTimeout=" + invalid);
        }
        assertThatThrownBy(() -> valid().property("linger.ms", null)).hasMessageContaining("linger.ms");
        assertThatThrownBy(() -> valid().property(null, 1)).hasMessageContaining("name");
        assertThatThrownBy(() -> valid().callTimeout(null)).hasMessageContaining("callTimeout");
        assertThatThrownBy(() -> valid().retry(null)).hasMessageContaining("retry");
        assertThatThrownBy(() -> valid().listener(null)).hasMessageContaining("listener");
    }

    private static Arguments invalid(Consumer<ProducerSettings.Builder> change, String... words) {
        return Arguments.of(change, words);
    }

    private static ProducerSettings.Builder valid() {
        return ProducerSettings.builder().bootstrapServers("localhost:9092").transactionalId("id");
    }
}
