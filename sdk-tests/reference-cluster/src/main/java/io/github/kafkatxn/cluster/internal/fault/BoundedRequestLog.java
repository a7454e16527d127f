package io.github.kafkatxn.cluster.internal.fault;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.LoggedRequest;
import io.github.kafkatxn.cluster.fault.RequestLog;
import io.github.kafkatxn.cluster.fault.RequestQuery;
import io.github.kafkatxn.cluster.internal.wire.MessageFormat;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.apache.kafka.common.protocol.ApiMessage;

/** A request log with a limited size. When it is full, it drops the oldest requests. Thread-safe. */
final class BoundedRequestLog implements RequestLog {
    private static final int MAX_ENTRIES = 10_000;
    private static final long MAX_BYTES = 32L * 1024 * 1024;

    private final Deque<RequestLogEntry> entries = new ArrayDeque<>();
    private final FetchedRecords fetched;
    private final int nodes;
    private final int maxEntries;
    private final long maxBytes;
    private long bytes;
    private long lastNumber;
    private long forgotten;

    BoundedRequestLog(int nodes) {
        this(nodes, MAX_ENTRIES, MAX_BYTES);
    }

    BoundedRequestLog(int nodes, int maxEntries, long maxBytes) {
        this.nodes = nodes;
        this.maxEntries = maxEntries;
        this.maxBytes = maxBytes;
        this.fetched = new FetchedRecords(maxEntries, maxBytes);
    }

    synchronized RequestLogEntry add(ReceivedRequest received, int size) {
        RequestLogEntry entry = new RequestLogEntry(this, ++lastNumber, size, received);
        entries.add(entry);
        bytes += size;
        while (entries.size() > maxEntries || bytes > maxBytes) {
            bytes -= entries.remove().size();
            forgotten++;
        }
        notifyAll();
        return entry;
    }

    synchronized void answered(RequestLogEntry entry, ApiMessage response) {
        fetched.add(entry, response);
        notifyAll();
    }

    @Override
    public RequestQuery on(ApiKey key) {
        return new RequestLogQuery(this, MessageFormat.of(key.id()), nodes);
    }

    @Override
    public RequestQuery onAny() {
        return new RequestLogQuery(this, Optional.<MessageFormat>empty(), nodes);
    }

    @Override
    public List<LoggedRequest> list() {
        return select(_ -> true);
    }

    synchronized List<LoggedRequest> select(Predicate<RequestLogEntry> condition) {
        return entries.stream()
                .filter(condition)
                .map(entry -> (LoggedRequest) entry)
                .toList();
    }

    @Override
    public synchronized long forgotten() {
        return forgotten;
    }

    @Override
    public synchronized void clear() {
        entries.clear();
        fetched.clear();
        bytes = 0;
    }
}
