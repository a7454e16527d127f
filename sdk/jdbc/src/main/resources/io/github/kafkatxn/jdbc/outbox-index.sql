-- An optional index for an outbox with independentTopics(true), on PostgreSQL, MySQL and MariaDB.
-- With it, the relay does not read the backlog of a waiting topic at each poll. The index may have any name.
-- If a table of PostgreSQL is in use, write CREATE INDEX CONCURRENTLY, so that requests do not wait.
CREATE INDEX kafka_txn_outbox_topic ON kafka_txn_outbox (topic_name, id);
