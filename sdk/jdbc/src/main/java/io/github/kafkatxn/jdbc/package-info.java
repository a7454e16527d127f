// For contributors: start with PartitionTransaction for a JdbcTransform, and with OutboxRelay for an Outbox. The
// classes by subject:
//
// - Tables and statements: Database, Sql, SqlErrors.
// - A transform and its database transaction: JdbcTransform, PartitionTransaction, ConnectionTransaction,
//   ConnectionGuard, BatchLimit.
// - The stored positions and outputs of a transform: PartitionRows, TopicRows, LeftOutputs.
// - Adding records to an outbox: Outbox, OutboxSerializer.
// - The relay, which sends them to Kafka: OutboxRelay, RelayElection, RelayTransactions, OutboxTables, OutboxBatch,
//   PositionTopic.
// - Finding the next rows: OutboxScan, SettledIds, TopicIndex.
// - Rows that Kafka rejects: SendFailures, TopicCheck, HeldTopics.
// - Data sources with several schemas: OutboxSchema, SchemaSearch, StrandedRows.
// - The meters of an outbox: OutboxMetrics, OutboxBacklog, RowAges.

/**
 * Changes a database and Kafka together, exactly once. A Kafka transaction does not include a database, so these
 * classes store the records for Kafka in the database transaction of your changes, and send them after its commit.
 *
 * <pre>{@code
 * Database.of(dataSource).createTables();
 * builder.on(TRANSFERS, JdbcTransform.of(dataSource, (connection, transfer, outputs) -> {
 *     book(connection, transfer.value());
 *     outputs.send(RECEIPTS, transfer.key(), transfer.value());
 * }));
 * }</pre>
 *
 * <p>Use {@link io.github.kafkatxn.jdbc.JdbcTransform} if the input comes from Kafka, and
 * {@link io.github.kafkatxn.jdbc.Outbox} if it comes from elsewhere, such as a web request.
 */
@NullMarked
package io.github.kafkatxn.jdbc;

import org.jspecify.annotations.NullMarked;
