package io.github.kafkatxn.cluster.fault;

import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Selects requests. A request must match all selectors. A selector throws an {@link IllegalArgumentException} if
 * requests of the API key have no such field, for example {@link #group} for Produce. The message lists the selectors
 * that fit.
 *
 * <p>A selector changes this object, so create a new fault or query for another selection. A second call of
 * {@link #version}, {@link #node}, {@link #clientId}, {@link #clientIdPrefix}, {@link #topic}, {@link #topicId} or
 * {@link #partition} throws an {@link IllegalStateException}.
 *
 * @param <S> the type that the selectors return, so that calls can be chained
 */
public interface Selection<S extends Selection<S>> {

    /**
     * Selects requests of one version.
     *
     * @param version a version that the API key has
     * @return this
     */
    S version(int version);

    /**
     * Selects requests that one node receives.
     *
     * @param node the id of the node
     * @return this
     */
    S node(int node);

    /**
     * Selects requests of one client.
     *
     * @param clientId the {@code client.id}
     * @return this
     */
    S clientId(String clientId);

    /**
     * Selects requests of several clients, such as the producers and consumers of one instance of an application.
     * Processors, spring-kafka and Kafka Streams append suffixes to the {@code client.id} that they get.
     *
     * @param prefix the beginning of the {@code client.id}
     * @return this
     */
    S clientIdPrefix(String prefix);

    /**
     * Selects requests that contain a transactional id.
     *
     * @param transactionalId also matches ids that begin with this text and a slash. For a pool, pass the id from its
     *     settings; for a processor, pass its group id
     * @return this
     */
    S transactionalId(String transactionalId);

    /**
     * Selects requests that contain a group id. Works for classic, consumer and share groups.
     *
     * @param group the group id
     * @return this
     */
    S group(String group);

    /**
     * Selects requests that contain a topic, either its name or the topic id that belongs to this name when the request
     * arrives.
     *
     * @param topic the name of the topic
     * @return this
     */
    S topic(String topic);

    /**
     * Selects requests that contain a topic id.
     *
     * @param topicId the topic id
     * @return this
     */
    S topicId(Uuid topicId);

    /**
     * Selects requests that contain a partition with this number. If a topic is selected as well, it must be a
     * partition of that topic.
     *
     * @param partition the number of the partition
     * @return this
     */
    S partition(int partition);

    /**
     * Selects requests that clients send.
     *
     * @return this
     */
    S fromClients();

    /**
     * Selects requests that the nodes send to each other, such as transaction markers.
     *
     * @return this
     */
    S fromNodes();

    /**
     * Selects requests with a condition of the test.
     *
     * @param type the class of the request, such as {@code EndTxnRequestData.class}
     * @param test the condition; runs on the threads of the nodes, must not block and must not change the request
     * @param <R> the class of the request
     * @return this
     */
    <R extends ApiMessage> S where(Class<R> type, Predicate<? super R> test);
}
