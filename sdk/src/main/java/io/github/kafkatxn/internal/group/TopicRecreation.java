package io.github.kafkatxn.internal.group;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import org.apache.kafka.common.Uuid;

/**
 * Decides whether topics were deleted and created again. Only their ids show that, but a broker with old metadata
 * reports another id too. So a changed id counts only if the brokers report it for two seconds. Not thread-safe.
 */
public final class TopicRecreation {
    /** The pause between two questions about the {@link #unconfirmed} topics. */
    public static final Duration CHECK_INTERVAL = Duration.ofMillis(100);

    /** Brokers learn about a new topic within this time, so an id reported for longer is current. */
    private static final long PROPAGATION = Duration.ofSeconds(2).toNanos();

    private final Map<String, Optional<Uuid>> ids;
    private final Set<String> unconfirmed = new HashSet<>();
    private final long start;

    /**
     * Begins with the first answer.
     *
     * @param reported the id of each topic, or empty if it does not exist
     * @param hasChanged whether the member knows the topic by another id
     */
    public TopicRecreation(Map<String, Optional<Uuid>> reported, BiPredicate<String, Uuid> hasChanged, long now) {
        this.ids = new HashMap<>(reported);
        this.start = now;
        reported.forEach((topic, id) -> {
            if (id.isPresent() && hasChanged.test(topic, id.get())) {
                unconfirmed.add(topic);
            }
        });
    }

    /** {@return whether two ids are of different topics} A cluster without topic ids reports zero. */
    public static boolean isOther(Uuid one, Uuid other) {
        return !one.equals(other) && !one.equals(Uuid.ZERO_UUID) && !other.equals(Uuid.ZERO_UUID);
    }

    /** {@return the topics to ask about again} */
    public Set<String> unconfirmed() {
        return Set.copyOf(unconfirmed);
    }

    public void reported(Map<String, Optional<Uuid>> again, long now) {
        ids.entrySet()
                .removeIf(id ->
                        unconfirmed.contains(id.getKey()) && !id.getValue().equals(again.get(id.getKey())));
        unconfirmed.retainAll(now - start < PROPAGATION ? ids.keySet() : Set.of());
    }

    /** {@return the first answer, without the topics whose id is not certain} */
    public Map<String, Optional<Uuid>> certainIds() {
        Map<String, Optional<Uuid>> certain = new HashMap<>(ids);
        certain.keySet().removeAll(unconfirmed);
        return certain;
    }
}
