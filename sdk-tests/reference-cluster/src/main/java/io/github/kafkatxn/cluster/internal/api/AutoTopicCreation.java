package io.github.kafkatxn.cluster.internal.api;

import io.github.kafkatxn.cluster.internal.metadata.ClusterImage;
import io.github.kafkatxn.cluster.internal.metadata.InternalTopics;
import io.github.kafkatxn.cluster.internal.metadata.NodeInfo;
import io.github.kafkatxn.cluster.internal.metadata.NodeSettings;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Creates topics automatically: internal topics, and topics that a client uses before they exist. Confined to the
 * node's thread.
 */
public final class AutoTopicCreation {
    private static final int INTERNAL_REPLICAS = 3;

    private final Set<String> creating = new HashSet<>();
    private final NodeSettings settings;
    private final ControllerAccess controller;

    /**
     * Creates an instance for a node.
     *
     * @param settings the node's configuration
     * @param controller sends changes to the controller
     */
    public AutoTopicCreation(NodeSettings settings, ControllerAccess controller) {
        this.settings = settings;
        this.controller = controller;
    }

    /**
     * Asks the controller to create a topic with the default number of partitions and replicas, unless it or a topic
     * with a colliding name exists. Does not wait for the controller.
     *
     * @param name the topic name
     */
    public void createIfMissing(String name) {
        if (!creating.add(name)) {
            return;
        }
        int partitions = Math.toIntExact(settings.number(partitionsSetting(name)));
        controller.submit(
                decide -> {
                    ClusterImage image = decide.image();
                    if (image.collidingTopic(name).isEmpty()) {
                        decide.createTopic(name, partitions, replicas(image, name), Map.of());
                    }
                    return name;
                },
                creating::remove);
    }

    private int replicas(ClusterImage image, String name) {
        int alive = (int) image.nodes().stream().filter(NodeInfo::alive).count();
        int wanted = InternalTopics.contains(name)
                ? INTERNAL_REPLICAS
                : Math.toIntExact(settings.number("default.replication.factor"));
        return Math.min(wanted, alive);
    }

    private static String partitionsSetting(String name) {
        return switch (name) {
            case InternalTopics.OFFSETS -> "offsets.topic.num.partitions";
            case InternalTopics.TRANSACTIONS -> "transaction.state.log.num.partitions";
            case InternalTopics.SHARE_STATE -> "share.coordinator.state.topic.num.partitions";
            default -> "num.partitions";
        };
    }
}
