package io.github.kafkatxn.cluster.fault;

import java.util.Optional;
import org.apache.kafka.common.protocol.ApiMessage;

/** A request that a node has received, and the response if there is one. Thread-safe. Do not change the messages. */
public interface LoggedRequest {

    /** {@return the number of the request, counted over all nodes from 1 in the order of arrival} */
    long number();

    /** {@return the id of the node that received the request} */
    int node();

    /** {@return the number of the API key} */
    short apiKey();

    /** {@return the name of the API key, such as {@code EndTxn}} */
    String api();

    /** {@return the version of the request} */
    short version();

    /** {@return the {@code client.id} of the sender, may be empty} */
    String clientId();

    /** {@return the id of the node that sent the request; empty if a client sent it} */
    Optional<Integer> sender();

    /** {@return the decoded request} */
    ApiMessage request();

    /** {@return the response that the node has sent; empty if it has sent none so far} */
    Optional<ApiMessage> answer();

    /** {@return the description of the fault rule that applied to the request; empty if none did} */
    Optional<String> fault();

    /**
     * Whether the request has this API key.
     *
     * @param key the API key
     * @return whether the request has it
     */
    default boolean is(ApiKey key) {
        return apiKey() == key.id();
    }
}
