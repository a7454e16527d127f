package io.github.kafkatxn.internal.admin;

import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.admin.FeatureMetadata;

/** The finalized features of a cluster, such as {@code transaction.version}, each with its level. */
public record Features(Map<String, Integer> levels) {

    static Features of(FeatureMetadata metadata) {
        Map<String, Integer> levels = new HashMap<>();
        metadata.finalizedFeatures().forEach((name, range) -> levels.put(name, (int) range.maxVersionLevel()));
        return new Features(Map.copyOf(levels));
    }

    /** {@return the level of a feature; 0 if the cluster does not have it} */
    public int level(String name) {
        return levels.getOrDefault(name, 0);
    }
}
