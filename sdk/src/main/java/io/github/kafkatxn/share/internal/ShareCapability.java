package io.github.kafkatxn.share.internal;

import io.github.kafkatxn.internal.admin.Answer;
import io.github.kafkatxn.internal.admin.ClusterAdmin;
import io.github.kafkatxn.internal.admin.Features;
import io.github.kafkatxn.internal.admin.ShareGroupDefaults;
import io.github.kafkatxn.internal.admin.ShareGroupDefaults.Edits;
import io.github.kafkatxn.internal.config.ClientSettings;
import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.ErrorClassifier;
import io.github.kafkatxn.result.ErrorClassifier.Condition;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.internal.ErrorBuilder;
import io.github.kafkatxn.result.internal.Reader;
import io.github.kafkatxn.share.internal.consumer.ShareConsumerSettings;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.ApiVersionsResponseData.FinalizedFeatureKey;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks whether a broker can include share acknowledgements in transactions (KIP-1289). The KIP is a draft, so a
 * released broker may use its API key or {@code share.version} for something else. This class therefore looks for a
 * feature that only the reference cluster has.
 */
public final class ShareCapability {
    /** The reference cluster announces this feature. */
    private static final String FEATURE = "kip1289.draft.version";

    private static final Logger LOG = LoggerFactory.getLogger(ShareCapability.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Edits EDITS =
            new Edits(null, "give the consumer the property " + ShareConsumerSettings.ACCEPT_GROUP_DEFAULTS + "=true");

    private ShareCapability() {}

    /**
     * Checks the features of a cluster.
     *
     * @param features the names of the finalized features
     * @return what the cluster lacks, or empty if it supports the request
     */
    public static Optional<String> missing(Set<String> features) {
        return features.contains(FEATURE)
                ? Optional.empty()
                : Optional.of("the feature " + FEATURE + ", which no released broker has");
    }

    /**
     * {@return the reason to stop, if the cluster cannot include acknowledgements in a transaction} Ask before the
     * first poll, because each start that acquires records uses up one of their deliveries.
     */
    public static Optional<TxnError> refusal(Features features) {
        int transactions = features.level("transaction.version");
        return missing(features.levels().keySet())
                .or(() -> transactions < 2
                        ? Optional.of("transaction.version 2 (it is " + transactions + ")")
                        : Optional.empty())
                .map(ShareCapability::lacking);
    }

    /**
     * {@return the {@link #refusal} for a strict consumer, that of the defaults of its group, or why its brokers have
     * not answered} Waits.
     */
    public static Optional<TxnError> ask(ShareConsumerSettings consumer) {
        // Unlike a consumer, an admin client rejects a value below request.timeout.ms.
        ClientSettings settings = consumer.client()
                .connection()
                .edited(properties -> properties.remove(CommonClientConfigs.DEFAULT_API_TIMEOUT_MS_CONFIG));
        try (ClusterAdmin admin = ClusterAdmin.lasting(settings, _ -> false)) {
            Deadline deadline = Deadline.in(TIMEOUT);
            Optional<TxnError> refusal =
                    refusal(admin.repeat(deadline, () -> admin.features(deadline), Answer.Kind.UNAVAILABLE)
                            .get());
            if (refusal.isPresent() || consumer.acceptsGroupDefaults()) {
                return refusal;
            }
            return ShareGroupDefaults.check(admin, consumer.groupId(), EDITS, LOG, deadline)
                    .map(ShareCapability::unsafeGroup);
        } catch (KafkaException e) {
            if (Thread.currentThread().isInterrupted()) {
                throw new InterruptException("interrupted while asking the brokers whether they support KIP-1289");
            }
            TxnError error = ErrorClassifier.classify(Operation.POLL, e, Condition.NEW);
            return Optional.of(ErrorBuilder.from(error)
                    .detail("The consumer could not ask the brokers whether they support KIP-1289.")
                    .nextStep(
                            error.action() == Action.RETRY_CALL
                                    ? "call createStrict again. TxnResult.repeat does that."
                                    : ErrorBuilder.forReader(error, Reader.PROCESSOR)
                                            .nextStep())
                    .build());
        }
    }

    private static TxnError unsafeGroup(String refusal) {
        return ErrorBuilder.from(ErrorClassifier.classify(Operation.POLL, new ConfigException(refusal), Condition.NEW))
                .nextStep("make that edit, and start the application again.")
                .build();
    }

    private static TxnError lacking(String missing) {
        var cause = new UnsupportedVersionException("the cluster cannot include share acknowledgements in a"
                + " transaction (KIP-1289), because it does not have " + missing);
        return ErrorBuilder.from(ErrorClassifier.classify(Operation.SEND_SHARE_ACKNOWLEDGEMENTS, cause, Condition.NEW))
                .nextStep(
                        "use a ShareProcessor with a ledger (ledgerTopicPrefix), which is exactly-once on released brokers. To try the draft, start the local server with --share-version 3, or the reference cluster with shareVersion 3.")
                .build();
    }

    /** {@return what a broker lacks according to its ApiVersions response, or empty if it supports the request} */
    static Optional<String> missing(ApiVersionsResponseData versions) {
        Optional<String> feature = missing(versions.finalizedFeatures().stream()
                .map(FinalizedFeatureKey::name)
                .collect(Collectors.toSet()));
        ApiVersion api = versions.apiKeys().find(TxnShareAcknowledge.KEY);
        boolean key = api != null && api.minVersion() <= TxnShareAcknowledge.VERSION;
        return feature.isPresent() || key
                ? feature
                : Optional.of("API key " + TxnShareAcknowledge.KEY + " (" + TxnShareAcknowledge.NAME + ")");
    }
}
