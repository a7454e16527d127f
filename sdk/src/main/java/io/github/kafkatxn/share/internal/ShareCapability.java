package io.github.kafkatxn.share.internal;

import io.github.kafkatxn.internal.admin.Features;
import io.github.kafkatxn.result.ErrorClassifier;
import io.github.kafkatxn.result.ErrorClassifier.Condition;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.internal.ErrorBuilder;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.ApiVersionsResponseData.FinalizedFeatureKey;

/**
 * Checks whether a broker can include share acknowledgements in transactions (KIP-1289). The KIP is a draft, so a
 * released broker may use its API key or {@code share.version} for something else. This class therefore looks for a
 * feature that only the reference cluster has.
 */
public final class ShareCapability {
    /** The reference cluster announces this feature. */
    private static final String FEATURE = "kip1289.draft.version";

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

    private static TxnError lacking(String missing) {
        var cause = new UnsupportedVersionException("the cluster cannot include share acknowledgements in a"
                + " transaction (KIP-1289), because it does not have " + missing);
        return ErrorBuilder.from(ErrorClassifier.classify(Operation.SEND_SHARE_ACKNOWLEDGEMENTS, cause, Condition.NEW))
                .nextStep(
                        "use a ShareProcessor with a ledger (ledgerTopicPrefix), which is exactly-once on released brokers.")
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
