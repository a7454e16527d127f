/**
 * Causes faults in a {@link io.github.kafkatxn.cluster.ReferenceCluster} and shows the requests that its nodes have
 * received.
 *
 * <pre>{@code
 * FaultRule lost = cluster.faults().on(ApiKey.END_TXN).transactionalId("orders-0").dropAfterHandling();
 * // ... the coordinator commits, but the producer receives no response and repeats the request
 * lost.awaitHit();
 * cluster.requests().on(ApiKey.END_TXN).await(2);
 * }</pre>
 */
@NullMarked
package io.github.kafkatxn.cluster.fault;

import org.jspecify.annotations.NullMarked;
