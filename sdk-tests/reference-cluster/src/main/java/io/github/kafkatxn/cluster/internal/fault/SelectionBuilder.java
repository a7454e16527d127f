package io.github.kafkatxn.cluster.internal.fault;

import io.github.kafkatxn.cluster.fault.Selection;
import io.github.kafkatxn.cluster.internal.wire.MessageFormat;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Builds a {@link RequestFilter}. Throws an {@link IllegalArgumentException} for a selector that no request of the API
 * key can match.
 *
 * @param <S> the type that the selectors return
 */
abstract class SelectionBuilder<S extends Selection<S>> implements Selection<S> {
    private final int nodes;
    private final Map<String, Object> chosen = new HashMap<>();
    private RequestFilter requestFilter;

    SelectionBuilder(Optional<MessageFormat> format, int nodes) {
        this.nodes = nodes;
        this.requestFilter = RequestFilter.of(format.orElse(null));
    }

    abstract S self();

    final RequestFilter requestFilter() {
        return requestFilter;
    }

    @Override
    public final S version(int version) {
        requestFilter.format().ifPresent(format -> requireVersion(format, version));
        choose("version", version);
        return and("version " + version, received -> received.request().version() == version);
    }

    @Override
    public final S node(int node) {
        if (node < 0 || node >= nodes) {
            throw new IllegalArgumentException("node " + node + ": it must be from 0 to " + (nodes - 1));
        }
        choose("node", node);
        return and("node " + node, received -> received.node() == node);
    }

    @Override
    public final S clientId(String clientId) {
        choose("clientId", clientId);
        return and(
                "client id " + clientId,
                received -> received.request().clientId().equals(clientId));
    }

    @Override
    public final S clientIdPrefix(String prefix) {
        choose("clientIdPrefix", prefix);
        return and(
                "client id prefix " + prefix,
                received -> received.request().clientId().startsWith(prefix));
    }

    @Override
    public final S transactionalId(String transactionalId) {
        require("transactional id", FieldReader::hasTransactionalId);
        return and(
                "transactional id " + transactionalId,
                received -> fields(received).transactionalIds(received.request().body()).stream()
                        .anyMatch(id -> matches(id, transactionalId)));
    }

    /** Pools and processors append a slash and a random text to the id that a test knows. */
    static boolean matches(String transactionalId, String selected) {
        return transactionalId.equals(selected) || transactionalId.startsWith(selected + "/");
    }

    @Override
    public final S group(String group) {
        require("group", FieldReader::hasGroup);
        return and(
                "group " + group,
                received -> fields(received).groups(received.request().body()).contains(group));
    }

    @Override
    public final S topic(String topic) {
        require("topic", FieldReader::hasTopic);
        choose("topic", topic);
        requestFilter = requestFilter.topic(topic);
        return self();
    }

    @Override
    public final S topicId(Uuid topicId) {
        require("topic", FieldReader::hasTopic);
        choose("topicId", topicId);
        requestFilter = requestFilter.topicId(topicId);
        return self();
    }

    @Override
    public final S partition(int partition) {
        require("partition", FieldReader::hasPartition);
        if (partition < 0) {
            throw new IllegalArgumentException("partition " + partition + ": partitions count from 0");
        }
        choose("partition", partition);
        requestFilter = requestFilter.partition(partition);
        return self();
    }

    @Override
    public final S fromClients() {
        return and("from clients", received -> received.sender().isEmpty());
    }

    @Override
    public final S fromNodes() {
        return and("from nodes", received -> received.sender().isPresent());
    }

    @Override
    public final <R extends ApiMessage> S where(Class<R> type, Predicate<? super R> test) {
        requestFilter
                .format()
                .ifPresent(
                        format -> requireType(format.name(), format.newRequest().get(), type));
        return and(
                "where",
                received -> type.isInstance(received.request().body())
                        && test.test(type.cast(received.request().body())));
    }

    final S and(String description, Predicate<ReceivedRequest> matches) {
        requestFilter = requestFilter.and(description, matches);
        return self();
    }

    /** A second value would replace the first one, or make a selection that no request matches. */
    private void choose(String selector, Object value) {
        Object first = chosen.putIfAbsent(selector, value);
        if (first != null) {
            throw new IllegalStateException(selector + "(" + first + ") is already selected: call " + selector
                    + " only once, and use another fault or query for the second value");
        }
    }

    static void requireType(String api, ApiMessage message, Class<?> type) {
        if (!type.isInstance(message)) {
            throw new IllegalArgumentException(
                    api + " has the class " + message.getClass().getSimpleName() + ", not " + type.getSimpleName());
        }
    }

    private static FieldReader<?> fields(ReceivedRequest received) {
        return FieldReaders.of(received.request().format().key());
    }

    private static void requireVersion(MessageFormat format, int version) {
        if (!ApiKeys.hasId(format.key())) {
            return;
        }
        ApiKeys key = ApiKeys.forId(format.key());
        if (version < key.oldestVersion() || version > key.latestVersion(true)) {
            throw new IllegalArgumentException(format.name() + " has no version " + version + ": there are "
                    + key.oldestVersion() + " to " + key.latestVersion(true));
        }
    }

    private void require(String field, Predicate<FieldReader<?>> has) {
        requestFilter
                .format()
                .filter(format -> !has.test(FieldReaders.of(format.key())))
                .ifPresent(format -> {
                    throw new IllegalArgumentException(format.name() + " requests have no " + field
                            + "; possible selectors: " + String.join(", ", possibleSelectors(format)));
                });
    }

    private static List<String> possibleSelectors(MessageFormat format) {
        FieldReader<?> fields = FieldReaders.of(format.key());
        List<String> selectors = new ArrayList<>();
        if (fields.hasTransactionalId()) {
            selectors.add("transactionalId");
        }
        if (fields.hasGroup()) {
            selectors.add("group");
        }
        if (fields.hasTopic()) {
            selectors.add("topic");
            selectors.add("topicId");
        }
        if (fields.hasPartition()) {
            selectors.add("partition");
        }
        selectors.addAll(List.of("node", "clientId", "clientIdPrefix", "version", "fromClients", "fromNodes", "where"));
        return selectors;
    }
}
