package io.github.kafkatxn.processor.internal.ledger;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigException;

/** The messages for a ledger that cannot decide any more, or that drops records. */
public final class Remedies {
    static final String SETTING = "ledgerTopicPrefix (Spring Boot: ledger-topic-prefix)";

    static final String NEW_LEDGER = "To continue with an empty ledger, stop all members of the group, choose a new "
            + SETTING + ", create its topics, and delete the old ones. Records that the group has not acknowledged"
            + " can then have their outputs twice";

    /** The ledger cannot tell a reset by a few records from a lost acknowledgement. */
    public static final String FINISHED_BEFORE = "The cause is an expired lock, a lost acknowledgement, or a reset of"
            + " the group's offsets. To process records again after a reset, stop all members of the group, choose a new "
            + SETTING + ", create its topics, and reset the offsets again";

    private Remedies() {}

    static ConfigException claimsLost(TopicPartition ledger) {
        return new ConfigException("The ledger " + ledger + " has lost records, because its retention or another"
                + " application has deleted them. " + NEW_LEDGER);
    }

    static String belowFloor(String group, TopicPartition input, long startOffset, long floor) {
        return "The group " + group + " has "
                + (startOffset < 0 ? "no start offset" : "the start offset " + startOffset) + " in " + input
                + ", but its ledger shows that it had finished all records before offset " + floor;
    }

    /**
     * The processor stops with this exception if the start offset of the group stays below the floor. With brokers
     * before Apache Kafka 4.4, the stored start offset can also move back without a reset. The remedy is then to move
     * the offset forward to the floor, which the message names.
     */
    static ConfigException reset(String group, TopicPartition input, long startOffset, long floor) {
        return new ConfigException(belowFloor(group, input, startOffset, floor) + ". Its offsets were probably reset."
                + " Stop all members of the group. To skip these records, move the offset to " + floor
                + " (Admin.alterShareGroupOffsets). To process them again, choose a new " + SETTING
                + ", create its topics, and delete the old ones");
    }
}
