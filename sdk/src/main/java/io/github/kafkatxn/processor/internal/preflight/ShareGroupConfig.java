package io.github.kafkatxn.processor.internal.preflight;

import static io.github.kafkatxn.internal.admin.ShareGroupCorrection.DELIVERY_LIMIT;
import static io.github.kafkatxn.internal.admin.ShareGroupCorrection.ISOLATION;
import static io.github.kafkatxn.internal.admin.ShareGroupCorrection.RESET;

import io.github.kafkatxn.internal.admin.GroupConfig;
import io.github.kafkatxn.internal.admin.ShareGroupCorrection;
import io.github.kafkatxn.internal.admin.ShareGroupDefaults;
import io.github.kafkatxn.internal.admin.ShareGroupDefaults.Edits;
import io.github.kafkatxn.result.PreflightProblem;
import io.github.kafkatxn.result.PreflightProblem.Severity;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The settings of a share group, as a broker has reported them. Knows which of them are unsafe for a processor. */
public record ShareGroupConfig(GroupConfig reported) {
    /** How many offsets after its start offset the group can have of one partition. */
    public static final String WINDOW = "share.partition.max.record.locks";

    private static final String DEFAULT_WINDOW = "2000";
    private static final String RENEWALS = "share.renew.acknowledge.enable";

    /** The highest delivery limit that brokers allow by default. */
    private static final int SAFE_DELIVERY_LIMIT = 10;

    private static final String CONFIGURE =
            "call configureGroup(timeout) of the processor before the start (Spring Boot: configure-group=true)";
    private static final Edits EDITS =
            new Edits(CONFIGURE, "call acceptGroupDefaults() (Spring Boot: accept-group-defaults=true)");

    /** {@return the settings of a group for which no broker has reported any} */
    public static ShareGroupConfig unknown(String groupId) {
        return new ShareGroupConfig(new GroupConfig(groupId, Map.of(), Set.of()));
    }

    /** {@return after how many deliveries the broker drops a record} */
    public OptionalInt deliveryLimit() {
        String limit = reported.values().get(DELIVERY_LIMIT);
        return limit == null ? OptionalInt.empty() : OptionalInt.of(Integer.parseInt(limit));
    }

    /** {@return the value of {@link #WINDOW}, or Kafka's default if the brokers do not report it} */
    public int window() {
        return Integer.parseInt(reported.values().getOrDefault(WINDOW, DEFAULT_WINDOW));
    }

    public boolean startsAtEarliest() {
        return has(RESET, "earliest");
    }

    public boolean allowsRenewals() {
        return !has(RENEWALS, "false");
    }

    public boolean startsAtLatest() {
        return has(RESET, "latest");
    }

    /** {@return a problem for each unsafe setting} A processor does not start with an error. */
    public List<PreflightProblem> problems(int maxDeliveries, @Nullable String replayTopic, boolean acceptsDefaults) {
        String groupId = reported.groupId();
        List<PreflightProblem> problems = new ArrayList<>();
        if (replayTopic == null && !acceptsDefaults) {
            ShareGroupDefaults.refusal(reported, EDITS)
                    .ifPresent(refusal -> problems.add(new PreflightProblem(Severity.ERROR, refusal)));
        }
        for (ShareGroupCorrection each : needs(maxDeliveries, replayTopic)) {
            problems.add(new PreflightProblem(
                    each.severity(), each.describe(groupId, reported.values()) + ": " + CONFIGURE));
        }
        if (deliveryLimit().isEmpty()) {
            problems.add(new PreflightProblem(
                    Severity.WARNING,
                    "The brokers do not report the delivery limit of the share group " + groupId + ". Check that"
                            + " group.share.delivery.count.limit of the brokers (default 5) is above maxDeliveries="
                            + maxDeliveries + ". Otherwise the broker can drop a record"));
        }
        return problems;
    }

    /** {@return the error for a processor with a replay topic that may not read the settings of its group} */
    public static String cannotCheckReplayTopic(String groupId, String replayTopic) {
        return "Cannot check that the share group " + groupId + " has " + RESET + "=earliest and " + ISOLATION
                + "=read_committed, which replayTopic=" + replayTopic
                + " needs. Add the ACL DescribeConfigs for the group with kafka-acls.sh";
    }

    /** {@return the changes of {@code configureGroup}} The call also replaces an unsafe value that is no default. */
    public List<ShareGroupCorrection> corrections(int maxDeliveries, @Nullable String replayTopic) {
        List<ShareGroupCorrection> corrections = needs(maxDeliveries, replayTopic);
        if (replayTopic == null) {
            corrections.addAll(ShareGroupCorrection.ofReading(reported.values()));
        }
        return corrections;
    }

    /** {@return the corrections of the values that do not fit this processor, even if they are set on purpose} */
    private List<ShareGroupCorrection> needs(int maxDeliveries, @Nullable String replayTopic) {
        List<ShareGroupCorrection> corrections = new ArrayList<>();
        if (replayTopic != null && !startsAtEarliest()) {
            corrections.add(new ShareGroupCorrection(
                    RESET, "earliest", Severity.ERROR, "so it can skip the replays in replayTopic=" + replayTopic));
        }
        if (replayTopic != null && !has(ISOLATION, "read_committed")) {
            corrections.add(new ShareGroupCorrection(
                    ISOLATION,
                    "read_committed",
                    Severity.ERROR,
                    "so it also reads the aborted replays in replayTopic=" + replayTopic));
        }
        if (!allowsRenewals()) {
            corrections.add(new ShareGroupCorrection(
                    RENEWALS, "true", Severity.ERROR, "so the processor cannot renew the locks of slow records"));
        }
        int limit = deliveryLimit().orElse(Integer.MAX_VALUE);
        if (limit <= maxDeliveries) {
            corrections.add(new ShareGroupCorrection(
                    DELIVERY_LIMIT,
                    Integer.toString(Math.max(SAFE_DELIVERY_LIMIT, maxDeliveries + 1)),
                    limit < maxDeliveries ? Severity.ERROR : Severity.WARNING,
                    "which is not above maxDeliveries=" + maxDeliveries
                            + ", so the broker can drop a record before its dead letter is committed"));
        }
        return corrections;
    }

    private boolean has(String name, String value) {
        return value.equalsIgnoreCase(reported.values().get(name));
    }
}
