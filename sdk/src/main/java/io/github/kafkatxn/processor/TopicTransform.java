package io.github.kafkatxn.processor;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An input topic and its transform. Exactly one of the three transforms is not null.
 *
 * @param topic the input topic
 * @param transform called for each record
 * @param batchTransform called for several records
 * @param databaseTransform called for each record, in a database transaction
 */
record TopicTransform<K, V>(
        Topic<K, V> topic,
        @Nullable RecordTransform<K, V> transform,
        @Nullable BatchTransform<K, V> batchTransform,
        @Nullable DatabaseTransform<K, V> databaseTransform) {

    /** {@return for each topic with a database, the query for the groups that have positions} */
    static Map<String, Supplier<Set<String>>> groupQueries(Map<String, TopicTransform<?, ?>> routes) {
        Map<String, Supplier<Set<String>>> queries = new HashMap<>();
        routes.forEach((topic, route) -> {
            DatabaseTransform<?, ?> database = route.databaseTransform();
            if (database != null) {
                queries.put(topic, () -> database.groupsWithPositions(topic));
            }
        });
        return queries;
    }
}
