package io.github.kafkatxn.jdbc;

import io.github.kafkatxn.internal.failure.FullHeap;
import java.sql.SQLException;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the tables of an outbox while its relay is stopped. A data source may choose the schema by the calling thread,
 * so the search has a thread of its own, which ends when the tables are known. Thread-safe.
 */
final class SchemaSearch {
    private static final Logger LOG = LoggerFactory.getLogger(Outbox.class);

    private final String name;
    private final OutboxSchema schema;
    private final Thread thread;
    private final AtomicBoolean started = new AtomicBoolean();
    private final BlockingQueue<Boolean> wakeUp = new ArrayBlockingQueue<>(1);
    private volatile boolean closed;

    /** Creates the thread now, so that it cannot inherit the tenant of a request. */
    SchemaSearch(String name, OutboxSchema schema) {
        this.name = name;
        this.schema = schema;
        this.thread = new Thread(() -> FullHeap.survive(this::run), "kafka-txn-outbox-search " + name);
        thread.setDaemon(true);
    }

    /** Asks for one attempt, and returns immediately. */
    void request() {
        if (started.getAndSet(true)) {
            wakeUp.offer(true);
        } else {
            thread.start();
        }
    }

    private void run() {
        try {
            while (!closed && !locate()) {
                wakeUp.take();
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    private boolean locate() {
        try {
            schema.locateDatabase();
            schema.locate();
            return true;
        } catch (SQLException | RuntimeException e) {
            LOG.info(
                    "{}: could not find the table {}. The next send tries again. Cause: {}",
                    name,
                    schema.table("outbox"),
                    e.toString());
            return false;
        }
    }

    void close() {
        closed = true;
        wakeUp.offer(true);
    }
}
