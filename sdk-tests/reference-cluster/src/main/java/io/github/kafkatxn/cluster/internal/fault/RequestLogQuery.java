package io.github.kafkatxn.cluster.internal.fault;

import io.github.kafkatxn.cluster.fault.LoggedRequest;
import io.github.kafkatxn.cluster.fault.RequestQuery;
import io.github.kafkatxn.cluster.internal.wire.MessageFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Searches a {@link BoundedRequestLog}. */
final class RequestLogQuery extends SelectionBuilder<RequestQuery> implements RequestQuery {
    private final BoundedRequestLog log;
    private boolean answered;

    RequestLogQuery(BoundedRequestLog log, Optional<MessageFormat> format, int nodes) {
        super(format, nodes);
        this.log = log;
    }

    @Override
    RequestQuery self() {
        return this;
    }

    @Override
    public RequestQuery answered() {
        answered = true;
        return this;
    }

    @Override
    public List<LoggedRequest> list() {
        RequestFilter requestFilter = requestFilter();
        return log.select(entry -> requestFilter.matches(entry.received())
                && (!answered || entry.answer().isPresent()));
    }

    @Override
    public int count() {
        return list().size();
    }

    @Override
    public LoggedRequest await() {
        return await(1).getFirst();
    }

    @Override
    public List<LoggedRequest> await(int count) {
        MonitorWait.until(log, () -> count() >= count, () -> describe(count));
        return list();
    }

    private String describe(int count) {
        String found = list().stream().map(Object::toString).collect(Collectors.joining("\n  ", "\n  ", ""));
        return count + " requests (" + requestFilter() + (answered ? ", answered" : "") + "); found only:" + found;
    }
}
