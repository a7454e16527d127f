package io.github.kafkatxn.cluster.internal.fault;

import io.github.kafkatxn.cluster.fault.LoggedRequest;
import java.util.Optional;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/** A request in the request log. */
final class RequestLogEntry implements LoggedRequest {
    private final BoundedRequestLog log;
    private final long number;
    private final int size;
    private final ReceivedRequest received;
    private volatile @Nullable ApiMessage answer;
    private volatile @Nullable Rule fault;

    RequestLogEntry(BoundedRequestLog log, long number, int size, ReceivedRequest received) {
        this.log = log;
        this.number = number;
        this.size = size;
        this.received = received;
    }

    ReceivedRequest received() {
        return received;
    }

    int size() {
        return size;
    }

    void setRule(Rule rule) {
        fault = rule;
    }

    void setResponse(ApiMessage message) {
        answer = message;
        log.answered(this, message);
    }

    void replaceResponse(ApiMessage smaller) {
        answer = smaller;
    }

    @Override
    public long number() {
        return number;
    }

    @Override
    public int node() {
        return received.node();
    }

    @Override
    public short apiKey() {
        return received.request().format().key();
    }

    @Override
    public String api() {
        return received.request().format().name();
    }

    @Override
    public short version() {
        return received.request().version();
    }

    @Override
    public String clientId() {
        return received.request().clientId();
    }

    @Override
    public Optional<Integer> sender() {
        return received.sender().isPresent() ? Optional.of(received.sender().getAsInt()) : Optional.empty();
    }

    @Override
    public ApiMessage request() {
        return received.request().body();
    }

    @Override
    public Optional<ApiMessage> answer() {
        return Optional.ofNullable(answer);
    }

    @Override
    public Optional<String> fault() {
        return Optional.ofNullable(fault).map(Rule::description);
    }

    @Override
    public String toString() {
        String from = sender().map(node -> "node " + node).orElse("client \"" + clientId() + "\"");
        String rule = fault().map(text -> ", fault [" + text + "]").orElse("");
        return "#" + number + " " + from + " -> node " + node() + ": " + api() + " v" + version() + " " + request()
                + " -> " + answer().map(Object::toString).orElse("no response") + rule;
    }
}
