-- The tables of kafka-txn-jdbc for H2. JdbcTransform needs the first two, and Outbox the last two.

-- The offset after the last applied record of each partition.
CREATE TABLE IF NOT EXISTS kafka_txn_positions (
    group_id     VARCHAR(255) NOT NULL,
    topic_id     VARCHAR(22) NOT NULL,
    partition_id INTEGER NOT NULL,
    topic_name   VARCHAR(255) NOT NULL,
    next_offset  BIGINT NOT NULL,
    lock_id      BIGINT NOT NULL,
    PRIMARY KEY (group_id, topic_id, partition_id)
);

-- The outputs of one database transaction, until they are committed in Kafka.
CREATE TABLE IF NOT EXISTS kafka_txn_outputs (
    group_id     VARCHAR(255) NOT NULL,
    topic_id     VARCHAR(22) NOT NULL,
    partition_id INTEGER NOT NULL,
    next_offset  BIGINT NOT NULL,
    content      VARBINARY NOT NULL,
    PRIMARY KEY (group_id, topic_id, partition_id, next_offset)
);

-- Records of the outbox, until they are committed in Kafka.
CREATE TABLE IF NOT EXISTS kafka_txn_outbox (
    id           BIGINT GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    topic_name   VARCHAR(255) NOT NULL,
    content      VARBINARY NOT NULL
);

-- One row: the active relay of the outbox, and the batch that it sends.
CREATE TABLE IF NOT EXISTS kafka_txn_relay (
    id               INTEGER PRIMARY KEY,
    transactional_id VARCHAR(300) NOT NULL,
    owner_id         VARCHAR(36),
    heartbeat        BIGINT NOT NULL,
    batch_id         VARCHAR(36),
    batch_rows       VARCHAR,
    batch_offset     BIGINT
);
