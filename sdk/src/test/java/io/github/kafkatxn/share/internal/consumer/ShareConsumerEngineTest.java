package io.github.kafkatxn.share.internal.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.internal.client.ClientVersion;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.ErrorCategory;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.share.ShareAcknowledgements;
import io.github.kafkatxn.share.ShareGroupMetadata;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.MockShareConsumer;
import org.apache.kafka.common.config.provider.FileConfigProvider;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that need no broker. */
class ShareConsumerEngineTest {

    @Test
    void onlyTheExplicitAcknowledgementModeIsAllowed() {
        assertThatThrownBy(() -> create(Map.of("group.id", "g", "share.acknowledgement.mode", "implicit")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("share.acknowledgement.mode=implicit", "explicit");
        create(Map.of("group.id", "g", "share.acknowledgement.mode", "explicit"))
                .close(Duration.ZERO);
    }

    @Test
    void thisClientCanLimitItsAcquisitions() {
        try (ShareConsumerEngine<String, String> consumer = create(Map.of("group.id", "g"))) {
            assertThat(consumer.limitAcquisition(1)).isTrue();
            assertThatThrownBy(() -> consumer.limitAcquisition(-1)).hasMessage("records=-1 must be at least 0");
        }
    }

    @Test
    void aMissingGroupIdIsRejected() {
        assertThatThrownBy(() -> create(Map.of())).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> create(Map.of("group.id", " ")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("group.id");
    }

    @Test
    void theGroupIdIsTrimmedAsByTheClient() {
        try (ShareConsumerEngine<String, String> consumer = create(Map.of("group.id", " workers "))) {
            assertThat(consumer.shareGroupMetadata().orElseThrow().groupId()).isEqualTo("workers");
        }
    }

    @Test
    void theGroupIdMayComeFromAConfigProvider(@TempDir Path folder) throws IOException {
        Path file = Files.writeString(folder.resolve("kafka.properties"), "group=workers");
        try (ShareConsumerEngine<String, String> consumer = create(Map.of(
                "config.providers",
                "file",
                "config.providers.file.class",
                FileConfigProvider.class.getName(),
                "group.id",
                "${file:" + file + ":group}"))) {
            assertThat(consumer.shareGroupMetadata().orElseThrow().groupId()).isEqualTo("workers");
        }
    }

    @Test
    void theInternalsOfThisKafkaClientsVersionAreKnown() {
        try (ShareConsumerEngine<String, String> consumer = create(Map.of("group.id", "g"))) {
            ShareGroupMetadata member = consumer.shareGroupMetadata().orElseThrow();
            assertThat(member.groupId()).isEqualTo("g");
            assertThat(member.memberId()).isNotEmpty();
            assertThat(member.memberEpoch()).isNotPositive();
            assertThat(consumer.acknowledgementsForTransaction().orElseThrow().isEmpty())
                    .isTrue();
        }
    }

    /** A processor with a ledger still works, because it acknowledges outside of transactions. */
    @Test
    void withAnotherClientTransactionsFailAndNameTheClient() {
        MockShareConsumer<String, String> client = new MockShareConsumer<>();
        ShareConsumerEngine<String, String> consumer = new ShareConsumerEngine<>("g", client);
        consumer.subscribe(List.of("t"));
        client.addRecord(new ConsumerRecord<>("t", 0, 7, "", "value"));
        ConsumerRecord<String, String> record =
                consumer.poll(Duration.ZERO).iterator().next();
        assertThat(record.value()).isEqualTo("value");
        consumer.acknowledge(record, AcknowledgeType.ACCEPT);
        assertThat(consumer.commitSync(Duration.ZERO)).isEmpty();

        assertUnsupported(consumer.acknowledgementsForTransaction().error().orElseThrow());
        assertUnsupported(consumer.shareGroupMetadata().error().orElseThrow());
    }

    @Test
    void aRecordThatArrivesAgainAfterAFailedRenewalCannotBeAcknowledgedTwice() {
        MockShareConsumer<String, String> client = new MockShareConsumer<>();
        ShareConsumerEngine<String, String> consumer = new ShareConsumerEngine<>("g", client);
        consumer.subscribe(List.of("t"));
        ConsumerRecord<String, String> first = new ConsumerRecord<>("t", 0, 7, "", "value");
        ConsumerRecord<String, String> second = new ConsumerRecord<>("t", 0, 7, "", "value");
        // A successful renewal returns the same object.
        for (ConsumerRecord<String, String> record : List.of(first, first, second)) {
            client.addRecord(record);
            assertThat(consumer.poll(Duration.ZERO)).containsExactly(record);
            consumer.acknowledge(record, AcknowledgeType.RENEW);
        }

        assertThatThrownBy(() -> consumer.acknowledge(first, AcknowledgeType.ACCEPT))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("t-0 offset 7 has expired");
    }

    private static void assertUnsupported(TxnError error) {
        assertThat(error.category()).isEqualTo(ErrorCategory.INVALID_CONFIGURATION);
        assertThat(error.action()).isEqualTo(Action.STOP);
        assertThat(error.message())
                .contains("kafka-clients " + ClientVersion.RECOMMENDED, MockShareConsumer.class.getName());
    }

    @Test
    void takeBackRejectsAcknowledgementsOfAnotherConsumer() {
        try (ShareConsumerEngine<String, String> consumer = create(Map.of("group.id", "g"));
                ShareConsumerEngine<String, String> other = create(Map.of("group.id", "g"))) {
            ShareAcknowledgements acknowledgements =
                    consumer.acknowledgementsForTransaction().orElseThrow();
            consumer.takeBack(acknowledgements);
            assertThatThrownBy(() -> other.takeBack(acknowledgements)).isInstanceOf(IllegalArgumentException.class);
        }
    }

    private static ShareConsumerEngine<String, String> create(Map<String, Object> more) {
        Map<String, Object> properties = new HashMap<>(more);
        properties.put("bootstrap.servers", "localhost:1");
        return ShareConsumerEngine.create(
                ShareConsumerSettings.of(properties), new StringDeserializer(), new StringDeserializer());
    }
}
