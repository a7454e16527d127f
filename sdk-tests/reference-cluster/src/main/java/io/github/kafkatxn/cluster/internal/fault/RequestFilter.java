package io.github.kafkatxn.cluster.internal.fault;

import io.github.kafkatxn.cluster.internal.metadata.ClusterImage;
import io.github.kafkatxn.cluster.internal.metadata.TopicInfo;
import io.github.kafkatxn.cluster.internal.wire.MessageFormat;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/** The conditions that select requests. No filter selects a wake-up, because timing causes it. Immutable. */
final class RequestFilter {
    private final @Nullable MessageFormat format;
    private final List<Condition> conditions;
    private final @Nullable String topic;
    private final @Nullable Uuid topicId;
    private final int partition;

    private record Condition(String description, Predicate<ReceivedRequest> matches) {}

    private RequestFilter(
            @Nullable MessageFormat format,
            List<Condition> conditions,
            @Nullable String topic,
            @Nullable Uuid topicId,
            int partition) {
        this.format = format;
        this.conditions = List.copyOf(conditions);
        this.topic = topic;
        this.topicId = topicId;
        this.partition = partition;
    }

    /** Selects all requests of an API key, or of all API keys if the format is null. */
    static RequestFilter of(@Nullable MessageFormat format) {
        return new RequestFilter(format, List.of(), null, null, FieldReader.WHOLE_TOPIC);
    }

    RequestFilter and(String description, Predicate<ReceivedRequest> matches) {
        List<Condition> more = new ArrayList<>(conditions);
        more.add(new Condition(description, matches));
        return new RequestFilter(format, more, topic, topicId, partition);
    }

    RequestFilter topic(String name) {
        return new RequestFilter(format, conditions, name, topicId, partition);
    }

    RequestFilter topicId(Uuid id) {
        return new RequestFilter(format, conditions, topic, id, partition);
    }

    RequestFilter partition(int number) {
        return new RequestFilter(format, conditions, topic, topicId, number);
    }

    Optional<MessageFormat> format() {
        return Optional.ofNullable(format);
    }

    boolean selectsPartitions() {
        return topic != null || topicId != null || partition != FieldReader.WHOLE_TOPIC;
    }

    boolean matches(ReceivedRequest received) {
        boolean rightKey =
                format == null || format.key() == received.request().format().key();
        return rightKey
                && !received.isWakeUp()
                && conditions.stream().allMatch(condition -> condition.matches().test(received))
                && (!selectsPartitions() || selectsPartitionOf(received));
    }

    private boolean selectsPartitionOf(ReceivedRequest received) {
        AtomicBoolean found = new AtomicBoolean();
        ApiMessage body = received.request().body();
        FieldReaders.of(received.request().format().key()).visit(body, (name, id, number) -> {
            if (selects(received.image(), name, id, number)) {
                found.set(true);
            }
        });
        return found.get();
    }

    /** Whether the filter selects a partition. The name is null or empty if the request contains only the topic id. */
    boolean selects(ClusterImage image, @Nullable String name, Uuid id, int number) {
        if (partition != FieldReader.WHOLE_TOPIC && partition != number) {
            return false;
        }
        if (topicId != null && !topicId.equals(id)) {
            return false;
        }
        return topic == null || topic.equals(name) || hasSelectedName(image, id);
    }

    private boolean hasSelectedName(ClusterImage image, Uuid id) {
        return image.topic(id)
                .map(TopicInfo::name)
                .filter(name -> name.equals(topic))
                .isPresent();
    }

    @Override
    public String toString() {
        List<String> description = new ArrayList<>();
        description.add(format == null ? "any request" : format.name());
        conditions.forEach(condition -> description.add(condition.description()));
        if (topic != null) {
            description.add("topic " + topic);
        }
        if (topicId != null) {
            description.add("topic id " + topicId);
        }
        if (partition != FieldReader.WHOLE_TOPIC) {
            description.add("partition " + partition);
        }
        return String.join(", ", description);
    }
}
