/**
 * A Kafka cluster that runs inside the JVM of your tests. Every Kafka client can connect to it. A test can also cause
 * failures that are hard to cause on a real broker: lose a response, stop a coordinator between two steps of a commit,
 * or offer only old API versions.
 *
 * <p><b>Differences from Apache Kafka</b>
 *
 * <ul>
 *   <li>Storage: each node keeps its logs in memory. They survive a restart of the node. They survive {@code close()}
 *       of the cluster only with {@link io.github.kafkatxn.cluster.ClusterSettings.Builder#data}. There is no
 *       retention, compaction or tiered storage.
 *   <li>Replication: there are no followers. A new leader always has the complete log, so no record is lost and there
 *       are no unclean elections. Partitions cannot be reassigned.
 *   <li>If fewer replicas are running than {@code min.insync.replicas}, a produce request with {@code acks=all} fails,
 *       as in Apache Kafka. But this cluster still writes transaction markers, so a transaction can end. Apache Kafka
 *       writes them only when enough replicas are running.
 *   <li>Transaction markers wait for a partition without a leader. Apache Kafka 4.4.0 skips them (KAFKA-20734).
 *   <li>Internal topics have one replica on each running node, at most three. This cannot be configured.
 *   <li>{@code __consumer_offsets} and {@code __transaction_state} have Kafka's record format. Tools can read the epoch
 *       of a share group or a group with the consumer protocol, but not its members. {@code __share_group_state} has
 *       its own format.
 *   <li>Configuration: an administrator can change topics and groups, but not brokers, loggers or client metrics.
 *   <li>Controller: it is not a node, and a test cannot stop it.
 *   <li>Defaults: some broker properties have smaller values, so that tests run faster. For example,
 *       {@code group.min.session.timeout.ms} is 100 instead of 6000, so this cluster accepts a
 *       {@code session.timeout.ms} that Kafka rejects.
 *   <li>Features: an administrator can change only {@code transaction.version} while the cluster runs. All other
 *       features keep the levels that the cluster started with.
 *   <li>Groups: a group with members cannot change between the classic and the consumer protocol, as with
 *       {@code group.consumer.migration.policy=disabled}. Committed offsets never expire.
 *   <li>Quotas: an administrator can set and read them, but every throttle time is 0.
 *   <li>Racks: not supported, and consumers fetch only from leaders.
 *   <li>Security: clients log in with SASL/PLAIN or not at all. There is no TLS, SCRAM, GSSAPI or OAUTHBEARER, and
 *       there are no delegation tokens.
 *   <li>Not supported: Kafka Streams groups (KIP-1071), dead-letter queues of share groups, two-phase commit (KIP-939)
 *       and client telemetry.
 *   <li>API keys: only those that clients need for topics, records, groups, transactions and administration;
 *       {@link io.github.kafkatxn.cluster.fault.ApiKey} lists them. If a client sends another one, the node closes the
 *       connection, as a broker does with an unknown API key.
 * </ul>
 */
@NullMarked
package io.github.kafkatxn.cluster;

import org.jspecify.annotations.NullMarked;
