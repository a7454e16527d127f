package io.github.kafkatxn.internal.admin;

import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.result.PreflightProblem.Severity;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TimeoutException;

/**
 * A setting of a share group that has an unsafe value.
 *
 * @param value the value that the setting needs
 * @param consequence the end of the sentence "The group has name=old, ..."
 */
public record ShareGroupCorrection(String name, String value, Severity severity, String consequence) {
    public static final String RESET = "share.auto.offset.reset";
    public static final String ISOLATION = "share.isolation.level";
    public static final String DELIVERY_LIMIT = "share.delivery.count.limit";

    private static final Duration CHECK_INTERVAL = Duration.ofMillis(20);

    /** {@return the correction for a group with these settings, if it skips old records} */
    private static Optional<ShareGroupCorrection> ofReset(Map<String, String> settings) {
        return Optional.of(new ShareGroupCorrection(
                        RESET,
                        "earliest",
                        Severity.ERROR,
                        "so it skips old records, and can skip records that arrive while all instances are stopped or"
                                + " paused"))
                .filter(_ -> "latest".equalsIgnoreCase(settings.get(RESET)));
    }

    /** {@return the correction for a group with these settings, if it reads aborted records} */
    private static Optional<ShareGroupCorrection> ofIsolation(Map<String, String> settings) {
        return Optional.of(new ShareGroupCorrection(
                        ISOLATION, "read_committed", Severity.ERROR, "so it reads records of aborted transactions"))
                .filter(_ -> "read_uncommitted".equalsIgnoreCase(settings.get(ISOLATION)));
    }

    /** {@return the corrections for a group with these settings, if it skips old records or reads aborted ones} */
    public static List<ShareGroupCorrection> ofReading(Map<String, String> settings) {
        return Stream.concat(ofReset(settings).stream(), ofIsolation(settings).stream())
                .toList();
    }

    /** {@return the problem and the value to set, for a group with these settings} The caller adds how to set it. */
    public String describe(String groupId, Map<String, String> settings) {
        return "The share group " + groupId + " has " + name + "=" + settings.get(name) + ", " + consequence + ". Set "
                + name + "=" + value;
    }

    /**
     * Changes the unsafe settings of a group, and waits until a broker reports the new values.
     *
     * @param corrections finds the unsafe ones among the settings of the group
     * @return the changed settings with their new values
     * @throws KafkaException names the group, the cause and the remedy
     */
    public static Map<String, String> apply(
            ClusterAdmin admin,
            String groupId,
            Function<GroupConfig, List<ShareGroupCorrection>> corrections,
            Deadline deadline) {
        Map<String, String> changes = new TreeMap<>();
        try {
            corrections
                    .apply(admin.groups().config(groupId, deadline).get())
                    .forEach(correction -> changes.put(correction.name, correction.value));
            if (changes.isEmpty()) {
                return changes;
            }
            var _ = admin.groups().alterConfig(groupId, changes, deadline).get();
            // The controller has stored the change, but a broker applies it a little later.
            while (!corrections
                    .apply(admin.groups().config(groupId, deadline).get())
                    .isEmpty()) {
                if (deadline.hasPassed()) {
                    throw new TimeoutException("the brokers still report the old settings");
                }
                LockSupport.parkNanos(CHECK_INTERVAL.toNanos());
            }
            return changes;
        } catch (KafkaException e) {
            throw new KafkaException(
                    "Cannot configure the share group " + groupId + (changes.isEmpty() ? "" : " with " + changes) + ": "
                            + e + remedy(e, changes),
                    e);
        }
    }

    private static String remedy(KafkaException failure, Map<String, String> changes) {
        if (failure instanceof AuthorizationException) {
            return " The principal needs the ACL AlterConfigs for the group, or only DescribeConfigs if an operator"
                    + " applies the settings";
        }
        return changes.containsKey(DELIVERY_LIMIT) && !(failure instanceof RetriableException)
                ? " If the brokers reject the limit, increase their group.share.max.delivery.count.limit, or decrease"
                        + " maxDeliveries"
                : "";
    }
}
