-- The tables of kafka-txn-jdbc for MySQL and MariaDB. JdbcTransform needs the first two, and Outbox the last two.

-- The offset after the last applied record of each partition.
CREATE TABLE IF NOT EXISTS kafka_txn_positions (
    group_id     VARCHAR(255) NOT NULL,
    topic_id     VARCHAR(22) NOT NULL,
    partition_id INTEGER NOT NULL,
    topic_name   VARCHAR(255) NOT NULL,
    next_offset  BIGINT NOT NULL,
    lock_id      BIGINT NOT NULL,
    PRIMARY KEY (group_id, topic_id, partition_id)
) ENGINE = InnoDB CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;

-- The outputs of one database transaction, until they are committed in Kafka.
CREATE TABLE IF NOT EXISTS kafka_txn_outputs (
    group_id     VARCHAR(255) NOT NULL,
    topic_id     VARCHAR(22) NOT NULL,
    partition_id INTEGER NOT NULL,
    next_offset  BIGINT NOT NULL,
    content      LONGBLOB NOT NULL,
    PRIMARY KEY (group_id, topic_id, partition_id, next_offset)
) ENGINE = InnoDB CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;

-- Records of the outbox, until they are committed in Kafka.
CREATE TABLE IF NOT EXISTS kafka_txn_outbox (
    id           BIGINT AUTO_INCREMENT PRIMARY KEY,
    topic_name   VARCHAR(255) NOT NULL,
    content      LONGBLOB NOT NULL
) ENGINE = InnoDB CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;

-- One row: the active relay of the outbox, and the batch that it sends.
CREATE TABLE IF NOT EXISTS kafka_txn_relay (
    id               INTEGER PRIMARY KEY,
    transactional_id VARCHAR(300) NOT NULL,
    owner_id         VARCHAR(36),
    heartbeat        BIGINT NOT NULL,
    batch_id         VARCHAR(36),
    batch_rows       TEXT,
    batch_offset     BIGINT
) ENGINE = InnoDB CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;
