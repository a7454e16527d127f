package io.github.kafkatxn.cluster.fault;

import java.util.List;

/**
 * The faults of a cluster. Without rules, the cluster works normally. Thread-safe, but each {@link Fault} and
 * {@link TransactionFault} must be used by one thread only.
 *
 * <p>After slow responses, a producer of the SDK may wake its coordinator with a Metadata request for no topic. That
 * depends on timing, so no {@link Fault} applies to such a request, and no {@link RequestQuery} finds it. Only
 * {@link RequestLog#list} shows it.
 */
public interface FaultPlan {

    /**
     * Plans a fault for requests of an API key.
     *
     * @param key the API key
     * @return the fault without an effect; call one of its methods that return a {@link FaultRule}
     */
    Fault on(ApiKey key);

    /**
     * Plans a fault for requests of all API keys. A selector such as {@link Fault#group} then skips all requests that
     * have no such field.
     *
     * @return the fault without an effect; call one of its methods that return a {@link FaultRule}
     */
    Fault onAny();

    /**
     * Plans a fault inside the transaction coordinator, between the steps of a commit or abort.
     *
     * @param transactionalId also matches ids that begin with this text and a slash. For a pool, pass the id from its
     *     settings; for a processor, pass its group id
     * @return the fault without an effect; call one of its methods that return a {@link FaultRule}
     */
    TransactionFault onTransaction(String transactionalId);

    /**
     * Isolates a node: it can exchange requests neither with clients nor with other nodes, and such connections are
     * closed. The node keeps leading its partitions and coordinating, because it does not know that it is isolated.
     * {@link FaultRule#remove()} ends the isolation.
     *
     * @param node the id of the node
     * @return the rule; each request or response that is lost counts as a hit
     */
    FaultRule isolateNode(int node);

    /** {@return the rules that apply now: first those for requests, then those for transactions and isolated nodes} */
    List<FaultRule> rules();

    /** Removes all rules. {@link #verifyUsed()} then reports neither these rules nor their exceptions. */
    void clear();

    /**
     * Fails if a fault never happened or its description is incomplete, because the test then does not test that fault.
     * One hit is enough, also with {@code times(n)}. Ignores removed rules, and rules that only
     * {@linkplain Fault#observe() observe}. Also fails if code that the test gave to a rule has thrown an exception.
     * Reports both as an {@link AssertionError}.
     *
     * <p>Say you plan a fault for {@code ADD_OFFSETS_TO_TXN}. With transaction version 2, the default, producers of
     * kafka-clients 4.0 and later do not send that request, so your code would pass untested.
     */
    void verifyUsed();
}
