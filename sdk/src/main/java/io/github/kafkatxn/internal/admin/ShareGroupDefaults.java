package io.github.kafkatxn.internal.admin;

import static java.util.stream.Collectors.joining;

import io.github.kafkatxn.internal.config.ShellWord;
import io.github.kafkatxn.internal.time.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Refuses a share group that skips old records or reads aborted ones only because those are Kafka's defaults. A new
 * group would lose the records that wait for it. A group that has {@code latest} on purpose starts, because that value
 * is set for the group.
 *
 * <p>The library never corrects the defaults unasked. With {@code earliest}, a renamed group would process all records
 * a second time.
 */
public final class ShareGroupDefaults {
    /** A broker applies a change later than the controller, and later than the broker that has confirmed it. */
    private static final Duration PROPAGATION = Duration.ofSeconds(3);

    private static final Duration CHECK_INTERVAL = Duration.ofMillis(200);

    /**
     * How the user of one API ends a refusal. Each text is a clause in the imperative.
     *
     * @param configure lets the library correct the settings; null if the API cannot
     * @param accept accepts the defaults
     */
    public record Edits(@Nullable String configure, String accept) {}

    private ShareGroupDefaults() {}

    /**
     * {@return the settings of the group} While they have unsafe defaults, this method asks again for a short time,
     * because the application may have corrected them just before its start.
     */
    public static Answer<GroupConfig> read(ClusterAdmin admin, String groupId, Deadline deadline) {
        Deadline propagation = Deadline.in(deadline.remaining().dividedBy(4)).within(PROPAGATION);
        Answer<GroupConfig> answer = admin.groups().config(groupId, deadline);
        while (answer.value().filter(config -> !unsafe(config).isEmpty()).isPresent()
                && !propagation.hasPassed()
                && !Thread.currentThread().isInterrupted()) {
            LockSupport.parkNanos(propagation.within(CHECK_INTERVAL).remaining().toNanos());
            Answer<GroupConfig> next = admin.groups().config(groupId, deadline);
            if (next.failure().isPresent()) {
                break;
            }
            answer = next;
        }
        return answer;
    }

    /** {@return the {@link #refusal} of the group} Only logs a warning if the brokers do not report its settings. */
    public static Optional<String> check(
            ClusterAdmin admin, String groupId, Edits edits, Logger log, Deadline deadline) {
        Answer<GroupConfig> config = read(admin, groupId, deadline);
        config.failure()
                .ifPresent(failure -> log.warn(
                        "Cannot read the configuration of the share group {}, so the library does not check its settings"
                                + " (see the guide share-groups.md): {}",
                        groupId,
                        failure.getMessage()));
        return config.value().flatMap(reported -> refusal(reported, edits));
    }

    /** {@return why the group must not be read, and the edits that end this} One text names all unsafe defaults. */
    public static Optional<String> refusal(GroupConfig config, Edits edits) {
        List<ShareGroupCorrection> unsafe = unsafe(config);
        if (unsafe.isEmpty()) {
            return Optional.empty();
        }
        String problems = unsafe.stream()
                .map(each -> each.name() + "=" + config.values().get(each.name()) + ", " + each.consequence())
                .collect(joining(". It also has the default "));
        String command = "kafka-configs.sh --bootstrap-server SERVERS --alter --group " + ShellWord.of(config.groupId())
                + " --add-config "
                + unsafe.stream().map(each -> each.name() + "=" + each.value()).collect(joining(","));
        boolean changesReset = unsafe.stream().anyMatch(each -> each.name().equals(ShareGroupCorrection.RESET));
        return Optional.of("The share group " + config.groupId() + " has Kafka's default " + problems
                + ". To correct that, " + (edits.configure == null ? "" : edits.configure + ", or ") + "run: " + command
                + (changesReset
                        ? ". The group then also processes the old records of each partition in which it has no"
                                + " position. If it must skip them, write latest instead of earliest in that command"
                        : "")
                + ". If the brokers forbid settings of a group, " + edits.accept);
    }

    private static List<ShareGroupCorrection> unsafe(GroupConfig config) {
        return ShareGroupCorrection.ofReading(config.values()).stream()
                .filter(correction -> !config.chosen().contains(correction.name()))
                .toList();
    }
}
