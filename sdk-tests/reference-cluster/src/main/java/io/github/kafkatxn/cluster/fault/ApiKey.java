package io.github.kafkatxn.cluster.fault;

/** The requests that the nodes support. The names are those of the Kafka protocol. */
public enum ApiKey {
    /** Writes records. */
    PRODUCE(0),
    /** Reads records. */
    FETCH(1),
    /** Finds the first offset, the last offset, or the offset for a timestamp. */
    LIST_OFFSETS(2),
    /** Finds the leaders of partitions. */
    METADATA(3),
    /** Commits the offsets of a group without a transaction. */
    OFFSET_COMMIT(8),
    /** Reads the committed offsets of a group. */
    OFFSET_FETCH(9),
    /** Finds the coordinator of a group or transactional id. */
    FIND_COORDINATOR(10),
    /** Joins a group, classic protocol. */
    JOIN_GROUP(11),
    /** Keeps the membership in a group, classic protocol. */
    HEARTBEAT(12),
    /** Leaves a group, classic protocol. */
    LEAVE_GROUP(13),
    /** Distributes the partitions in a group, classic protocol. */
    SYNC_GROUP(14),
    /** Describes classic groups. */
    DESCRIBE_GROUPS(15),
    /** Lists the groups. */
    LIST_GROUPS(16),
    /** Chooses the mechanism for the authentication. */
    SASL_HANDSHAKE(17),
    /** Lists the API keys and versions that a node supports. */
    API_VERSIONS(18),
    /** Creates topics. */
    CREATE_TOPICS(19),
    /** Deletes topics. */
    DELETE_TOPICS(20),
    /** Deletes the oldest records of partitions. */
    DELETE_RECORDS(21),
    /** Gets a producer id and epoch, and ends the open transaction of an earlier producer. */
    INIT_PRODUCER_ID(22),
    /** Finds the end of a leader epoch. */
    OFFSET_FOR_LEADER_EPOCH(23),
    /** Adds partitions to a transaction. */
    ADD_PARTITIONS_TO_TXN(24),
    /** Adds the offsets of a group to a transaction. */
    ADD_OFFSETS_TO_TXN(25),
    /** Commits or aborts a transaction. */
    END_TXN(26),
    /** Writes the markers of a transaction; sent by the transaction coordinator. */
    WRITE_TXN_MARKERS(27),
    /** Commits the offsets of a group in a transaction. */
    TXN_OFFSET_COMMIT(28),
    /** Describes ACLs. */
    DESCRIBE_ACLS(29),
    /** Creates ACLs. */
    CREATE_ACLS(30),
    /** Deletes ACLs. */
    DELETE_ACLS(31),
    /** Describes configurations. */
    DESCRIBE_CONFIGS(32),
    /** Replaces configurations. */
    ALTER_CONFIGS(33),
    /** Reads the sizes of the logs of a node. */
    DESCRIBE_LOG_DIRS(35),
    /** Authenticates. */
    SASL_AUTHENTICATE(36),
    /** Adds partitions to topics. */
    CREATE_PARTITIONS(37),
    /** Deletes groups. */
    DELETE_GROUPS(42),
    /** Makes the preferred replicas the leaders of their partitions. */
    ELECT_LEADERS(43),
    /** Changes configurations. */
    INCREMENTAL_ALTER_CONFIGS(44),
    /** Deletes committed offsets of a group. */
    OFFSET_DELETE(47),
    /** Describes the quotas of users, client ids and IP addresses. */
    DESCRIBE_CLIENT_QUOTAS(48),
    /** Changes quotas. */
    ALTER_CLIENT_QUOTAS(49),
    /** Describes the SCRAM credentials of users; this cluster has none. */
    DESCRIBE_USER_SCRAM_CREDENTIALS(50),
    /** Describes the quorum of the controllers. */
    DESCRIBE_QUORUM(55),
    /** Changes the levels of features. */
    UPDATE_FEATURES(57),
    /** Describes the nodes. */
    DESCRIBE_CLUSTER(60),
    /** Describes the producers of partitions. */
    DESCRIBE_PRODUCERS(61),
    /** Describes transactions. */
    DESCRIBE_TRANSACTIONS(65),
    /** Lists transactions. */
    LIST_TRANSACTIONS(66),
    /** Joins, stays in and leaves a group, consumer protocol. */
    CONSUMER_GROUP_HEARTBEAT(68),
    /** Describes groups with the consumer protocol. */
    CONSUMER_GROUP_DESCRIBE(69),
    /** Lists resources that have a configuration. */
    LIST_CONFIG_RESOURCES(74),
    /** Describes the partitions of topics. */
    DESCRIBE_TOPIC_PARTITIONS(75),
    /** Joins, stays in and leaves a share group. */
    SHARE_GROUP_HEARTBEAT(76),
    /** Describes share groups. */
    SHARE_GROUP_DESCRIBE(77),
    /** Acquires records for a member of a share group. */
    SHARE_FETCH(78),
    /** Acknowledges records of a share group. */
    SHARE_ACKNOWLEDGE(79),
    /** Creates the state of a share partition; sent between nodes. */
    INITIALIZE_SHARE_GROUP_STATE(83),
    /** Reads the state of a share partition; sent between nodes. */
    READ_SHARE_GROUP_STATE(84),
    /** Writes the state of a share partition; sent between nodes. */
    WRITE_SHARE_GROUP_STATE(85),
    /** Deletes the state of a share partition; sent between nodes. */
    DELETE_SHARE_GROUP_STATE(86),
    /** Reads a summary of the state of a share partition; sent between nodes. */
    READ_SHARE_GROUP_STATE_SUMMARY(87),
    /** Reads the start offsets of share groups. */
    DESCRIBE_SHARE_GROUP_OFFSETS(90),
    /** Changes the start offsets of a share group. */
    ALTER_SHARE_GROUP_OFFSETS(91),
    /** Deletes the start offsets of a share group. */
    DELETE_SHARE_GROUP_OFFSETS(92),
    /** Acknowledges records of a share group in a transaction (draft of KIP-1289). */
    TXN_SHARE_ACKNOWLEDGE(95);

    private final short id;

    ApiKey(int id) {
        this.id = (short) id;
    }

    /** {@return the number of the API key in the protocol} */
    public short id() {
        return id;
    }

    static ApiKey of(int id) {
        for (ApiKey key : values()) {
            if (key.id == id) {
                return key;
            }
        }
        throw new IllegalArgumentException("the reference cluster does not support the API key " + id);
    }
}
