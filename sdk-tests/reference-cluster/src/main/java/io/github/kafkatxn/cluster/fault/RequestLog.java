package io.github.kafkatxn.cluster.fault;

import java.util.List;

/**
 * The requests that the nodes of a cluster have received from clients and from each other, with their responses.
 *
 * <p>The log keeps the newest 10,000 requests, but not more than 32 MiB. Its responses keep only the newest 32 MiB of
 * fetched records. It does not contain requests that a node could not decode, or whose API key or version the node does
 * not support. Thread-safe.
 */
public interface RequestLog {

    /**
     * Searches requests of an API key.
     *
     * @param key the API key
     * @return a query for these requests
     */
    RequestQuery on(ApiKey key);

    /**
     * Searches requests of all API keys. A selector such as {@link RequestQuery#group} then skips all requests that
     * have no such field.
     *
     * @return a query for all requests
     */
    RequestQuery onAny();

    /** {@return all requests in the log, in the order of arrival} */
    List<LoggedRequest> list();

    /** {@return how many old requests the log has dropped because it was full} */
    long forgotten();

    /** Removes all requests from the log. */
    void clear();
}
