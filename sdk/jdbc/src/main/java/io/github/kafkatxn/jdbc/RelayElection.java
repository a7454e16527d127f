package io.github.kafkatxn.jdbc;

import io.github.kafkatxn.jdbc.OutboxTables.RelayRow;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides when a relay becomes the active one: if there is none, or if its heartbeat in the shared row has stopped. */
final class RelayElection {
    private static final Logger LOG = LoggerFactory.getLogger(Outbox.class);
    private static final Duration TAKEOVER_AT_CLOSE = Duration.ofSeconds(2);

    /** The relay that waits for its turn. */
    interface Standby {
        /**
         * The shared row belongs to an outbox of this name.
         *
         * @param alive whether its heartbeat has changed since an earlier look
         */
        void sawOwnRow(RelayRow row, boolean alive);

        /** Another relay is active. Waits until the next look at the row, and returns false if the outbox is closed. */
        boolean waitForNextLook() throws SQLException;
    }

    private final String name;
    private final OutboxTables tables;
    private final Duration pollInterval;
    private final Duration takeoverAfter;

    RelayElection(String name, OutboxTables tables, Duration pollInterval, Duration takeoverAfter) {
        this.name = name;
        this.tables = tables;
        this.pollInterval = pollInterval;
        this.takeoverAfter = takeoverAfter;
    }

    /**
     * {@return the shared row at the time of the takeover, or null if the outbox is closed}
     *
     * @param logsWait whether to log that another relay is active
     */
    @Nullable
    RelayRow awaitTakeover(boolean logsWait, Standby standby) throws SQLException {
        long heartbeat = -1;
        long changed = 0;
        boolean seenAlive = false;
        do {
            RelayRow row = tables.relayRow();
            if (heartbeat < 0 && logsWait && !row.free()) {
                LOG.info(
                        "{}: another relay is active, or the previous relay ended before its close() finished. This relay takes over"
                                + " after takeoverAfter={} without progress",
                        name,
                        takeoverAfter);
            }
            if (row.heartbeat() != heartbeat) {
                seenAlive = heartbeat >= 0;
                heartbeat = row.heartbeat();
                changed = System.nanoTime();
            }
            standby.sawOwnRow(row, seenAlive);
            if (takeOver(row, changed, takeoverAfter)) {
                return row;
            }
        } while (standby.waitForNextLook());
        return takeOverAtClose(seenAlive ? -1 : heartbeat, changed);
    }

    /**
     * If rows wait, takes over from a relay that has closed, or that has made no progress since this one started.
     * Without this rule, a job shorter than {@code takeoverAfter} could never replace a crashed relay.
     *
     * @param firstHeartbeat the heartbeat that has not changed so far, or -1 if it has changed
     */
    private @Nullable RelayRow takeOverAtClose(long firstHeartbeat, long changed) throws SQLException {
        RelayRow row = tables.relayRow();
        while ((row.free() || row.heartbeat() == firstHeartbeat)
                && tables.oldestId().isPresent()) {
            if (takeOver(row, changed, TAKEOVER_AT_CLOSE)) {
                return row;
            }
            LockSupport.parkNanos(pollInterval.toNanos());
            row = tables.relayRow();
        }
        return null;
    }

    /** Becomes the active relay if there is none, or if the row has not changed for longer than the limit. */
    private boolean takeOver(RelayRow row, long changed, Duration limit) throws SQLException {
        return (row.free() || System.nanoTime() - changed > limit.toNanos()) && tables.takeOver(row);
    }
}
