package io.github.kafkatxn.share.internal;

import io.github.kafkatxn.internal.client.ClientVersion;
import io.github.kafkatxn.internal.client.ProducerInternals;
import io.github.kafkatxn.internal.client.ProducerInternals.Identity;
import io.github.kafkatxn.internal.client.ProducerMetadata;
import io.github.kafkatxn.internal.client.RenewingClient;
import io.github.kafkatxn.internal.config.ClientSettings;
import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.internal.wire.BrokerConnections;
import io.github.kafkatxn.internal.wire.RejectedPartitionsException;
import io.github.kafkatxn.internal.wire.RetryLoop;
import io.github.kafkatxn.internal.wire.TransactionalIdentity;
import io.github.kafkatxn.share.ShareGroupMetadata;
import io.github.kafkatxn.share.internal.consumer.TakenAcknowledgements;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds acknowledgements of share consumers to the open transaction of a producer. Sends its own requests over
 * additional connections, because KafkaProducer does not support them. Usually a call needs one request for each
 * partition leader, because the leaders and their API versions are cached.
 *
 * <p>Only one call at a time. Another thread may call {@link #close} at any time.
 */
public final class ShareAcknowledgementsSender {
    private static final Logger LOG = LoggerFactory.getLogger(ShareAcknowledgementsSender.class);

    private final String transactionalId;
    private final Optional<ProducerInternals> internals;
    private final Duration maxBlock;
    private final Consumer<RuntimeException> onRetry;
    private final RenewingClient<Connections> connections;

    /** The connections to all brokers of the cluster, with what is known about the partition leaders. */
    record Connections(
            BrokerConnections anyBroker, LeaderConnections toLeaders, ShareLeaders leaders, RetryLoop retries) {

        static Connections open(ClientSettings settings, Optional<ProducerMetadata> cluster) {
            AbstractConfig config = BrokerConnections.config(settings);
            BrokerConnections anyBroker = BrokerConnections.open(config, cluster);
            try {
                Duration maxIdle = Duration.ofMillis(config.getLong(ProducerConfig.METADATA_MAX_IDLE_CONFIG));
                return new Connections(
                        anyBroker,
                        new LeaderConnections(config),
                        new ShareLeaders(anyBroker, maxIdle),
                        new RetryLoop(config, anyBroker::pause));
            } catch (RuntimeException e) {
                anyBroker.close(Deadline.in(Duration.ZERO));
                throw e;
            }
        }

        List<Metric> metrics() {
            return Stream.<Metric>concat(anyBroker.metrics().stream(), toLeaders.metrics().stream())
                    .toList();
        }

        void close(Duration timeout) {
            Deadline deadline = Deadline.in(timeout);
            toLeaders.close(deadline);
            anyBroker.close(deadline);
        }
    }

    /**
     * Creates the sender, but no connection yet.
     *
     * @param producer the internals of the producer, or empty if they are unknown
     * @param settings its settings
     * @param transactionalId its transactional id
     * @param maxBlock the longest duration of a call
     * @param onRetry receives the reason for each repeated request
     */
    public ShareAcknowledgementsSender(
            Optional<ProducerInternals> producer,
            ClientSettings settings,
            String transactionalId,
            Duration maxBlock,
            Consumer<RuntimeException> onRetry) {
        this.internals = producer;
        this.transactionalId = transactionalId;
        this.maxBlock = maxBlock;
        this.onRetry = onRetry;
        this.connections = new RenewingClient<>(
                "the connection for the acknowledgements of the producer " + transactionalId,
                () -> Connections.open(settings, producer.flatMap(ProducerInternals::metadata)),
                Connections::metrics,
                Connections::close);
    }

    /**
     * Sends acknowledgements and waits until the partition leaders have accepted all of them. The caller has flushed
     * all records before.
     *
     * @param acknowledgements at least one
     * @param member the member that has acquired the records
     * @param deadline when to give up
     * @throws UnsupportedVersionException if the client or the cluster does not support the request
     * @throws RejectedPartitionsException with the failure of each rejected partition
     * @throws RuntimeException if no broker answered
     */
    public void send(TakenAcknowledgements acknowledgements, ShareGroupMetadata member, Deadline deadline) {
        ProducerInternals producer = internals.orElseThrow(() -> new UnsupportedVersionException(
                "share acknowledgements in a transaction do not work with this client: use kafka-clients "
                        + ClientVersion.RECOMMENDED));
        if (!producer.isTransactionVersion2()) {
            // With an older version, a late request could become part of the next transaction, which has the same
            // epoch.
            throw new UnsupportedVersionException("share acknowledgements in a transaction (KIP-1289) need"
                    + " transaction.version 2 (KIP-890); the cluster has an older one");
        }
        try {
            Identity identity = producer.identity();
            new TxnShareAcknowledgeCall(
                            connections.get(),
                            new TransactionalIdentity(transactionalId, identity.producerId(), identity.epoch()),
                            member,
                            acknowledgements.batches(),
                            producer::markTransactionStarted,
                            deadline.within(maxBlock))
                    .run(onRetry);
        } catch (LinkageError e) {
            throw new UnsupportedVersionException(
                    "the internals of kafka-clients differ from version " + ClientVersion.RECOMMENDED + ": " + e, e);
        }
        LOG.debug("{}: sent acknowledgements {} of {}", transactionalId, acknowledgements.batches(), member);
    }

    /**
     * Ends a running call and closes its connections. Any thread may call this.
     *
     * @param deadline when to stop waiting
     */
    public void close(Deadline deadline) {
        connections.close(deadline.remaining());
    }
}
