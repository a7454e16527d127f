package io.github.kafkatxn.producer.internal.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.internal.client.ClientVersion;
import io.github.kafkatxn.internal.client.ProducerInternals;
import io.github.kafkatxn.internal.config.ClientSettings;
import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionListener.OffsetsPath;
import io.github.kafkatxn.producer.internal.SettingsAccess;
import io.github.kafkatxn.producer.internal.offsets.KnownTopicIds;
import io.github.kafkatxn.share.ShareAcknowledgements;
import io.github.kafkatxn.share.ShareGroupMetadata;
import io.github.kafkatxn.share.internal.ShareAcknowledgementsSender;
import io.github.kafkatxn.share.internal.consumer.AcknowledgementsAccess;
import io.github.kafkatxn.share.internal.consumer.ShareConsumerEngine;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.MockProducer;
import org.apache.kafka.clients.producer.RoundRobinPartitioner;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

/** If the internals of KafkaProducer are unknown, it sends the offsets itself. */
class UnknownClientTest {
    private static final Map<TopicPartition, OffsetAndMetadata> OFFSETS =
            Map.of(new TopicPartition("in", 0), new OffsetAndMetadata(5));

    @Test
    @SuppressWarnings("removal") // The only constructor of ConsumerGroupMetadata for applications.
    void aProducerWithUnknownInternalsSendsTheOffsetsItself() {
        ListenerNotifier listeners = new ListenerNotifier("id", List.of());
        try (MockProducer<String, String> client = new MockProducer<>(
                        true, new RoundRobinPartitioner(), new StringSerializer(), new StringSerializer());
                ClientCalls calls = new ClientCalls(settings(), listeners)) {
            OffsetsSender sender = new OffsetsSender(
                    settings(),
                    client,
                    ProducerInternals.of(client),
                    calls,
                    new LateRequests(client, Optional.empty()),
                    listeners,
                    new KnownTopicIds(Duration.ofMinutes(5)));
            client.initTransactions();
            client.beginTransaction();
            OffsetsPath path = sender.send(
                    OFFSETS,
                    new ConsumerGroupMetadata("group"),
                    Map.of(),
                    client::flush,
                    Deadline.in(Duration.ofSeconds(1)));
            client.commitTransaction();

            assertThat(client.consumerGroupOffsetsHistory()).containsExactly(Map.of("group", OFFSETS));
            assertThat(path).isEqualTo(OffsetsPath.UNKNOWN_CLIENT);
            assertThat(sender.holdsUpAbort(new TimeoutException())).isTrue();
        }
    }

    /** KafkaProducer has no request for them. */
    @Test
    void shareAcknowledgementsNeedKnownInternals() {
        try (var consumer =
                ShareConsumerEngine.ofBytes(Map.of("bootstrap.servers", "localhost:1", "group.id", "group"))) {
            ShareAcknowledgementsSender sender = new ShareAcknowledgementsSender(
                    Optional.empty(),
                    ClientSettings.of(settings().properties()),
                    "id",
                    SettingsAccess.maxBlock(settings()),
                    retry -> {});
            ShareAcknowledgements acknowledgements =
                    consumer.acknowledgementsForTransaction().orElseThrow();

            assertThatThrownBy(() -> sender.send(
                            AcknowledgementsAccess.contents(acknowledgements),
                            new ShareGroupMetadata("group", "member", 1),
                            Deadline.in(Duration.ofSeconds(1))))
                    .isInstanceOf(UnsupportedVersionException.class)
                    .hasMessageContaining("kafka-clients " + ClientVersion.RECOMMENDED);
        }
    }

    @Test
    void theInternalsOfThisKafkaClientsVersionAreKnown() {
        try (KafkaProducer<String, String> client =
                new KafkaProducer<>(settings().properties(), new StringSerializer(), new StringSerializer())) {
            ProducerInternals internals = ProducerInternals.of(client).orElseThrow();

            assertThat(internals.identity()).isEqualTo(new ProducerInternals.Identity(-1, (short) -1));
            assertThat(internals.isTransactionVersion2()).isFalse();
        }
    }

    private static ProducerSettings settings() {
        return ProducerSettings.builder()
                .bootstrapServers("localhost:1")
                .transactionalId("id")
                .build();
    }
}
