package io.github.kafkatxn.check;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.LoggedRequest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.EndTxnRequestData;

/** Tells the events of a run, with the transactional requests between them. Thread-safe. */
final class Story {
    private static final int MAX_REQUESTS_IN_A_LINE = 9;
    private static final int MAX_LINES = 30;

    private record Event(long afterRequest, String text) {}

    private final ReferenceCluster kafka;
    private final List<Event> events = new CopyOnWriteArrayList<>();

    Story(ReferenceCluster kafka) {
        this.kafka = kafka;
    }

    /** {@return the number of the latest request} */
    long now() {
        List<LoggedRequest> log = kafka.requests().list();
        return log.isEmpty() ? 0 : log.getLast().number();
    }

    void add(String text) {
        events.add(new Event(now(), text));
    }

    /** Adds an event directly after the request that has got the fault. */
    void addFault(String text) {
        events.add(new Event(faultyRequest(), text));
    }

    private long faultyRequest() {
        return kafka.requests().list().stream()
                .filter(request -> request.fault().isPresent())
                .mapToLong(LoggedRequest::number)
                .findFirst()
                .orElseGet(this::now);
    }

    String tell() {
        long faulty = faultyRequest();
        Deque<LoggedRequest> requests = kafka.requests().onAny().fromClients().list().stream()
                .filter(request -> Scenario.transactionalKey(request).isPresent())
                .filter(request -> request.answer().isPresent() || request.number() == faulty)
                .collect(Collectors.toCollection(ArrayDeque::new));
        List<String> lines = new ArrayList<>();
        for (Event event : events.stream()
                .sorted(Comparator.comparingLong(Event::afterRequest))
                .toList()) {
            takeUpTo(event.afterRequest(), requests, lines);
            lines.add(event.text());
        }
        takeUpTo(Long.MAX_VALUE, requests, lines);
        return lines.stream()
                .limit(MAX_LINES)
                .map(line -> "\n  " + line)
                .collect(Collectors.joining("", "", lines.size() > MAX_LINES ? "\n  ..." : ""));
    }

    /** Consecutive requests of an instance share a line. */
    private static void takeUpTo(long last, Deque<LoggedRequest> requests, List<String> lines) {
        while (!requests.isEmpty() && requests.element().number() <= last) {
            String sender = Supervisor.senderOf(requests.element());
            List<String> names = new ArrayList<>();
            while (!requests.isEmpty()
                    && requests.element().number() <= last
                    && Supervisor.senderOf(requests.element()).equals(sender)
                    && names.size() < MAX_REQUESTS_IN_A_LINE) {
                names.add(name(requests.remove()));
            }
            lines.add("Instance " + sender + " sends " + String.join(", ", names) + ".");
        }
    }

    private static String name(LoggedRequest request) {
        if (request.request() instanceof EndTxnRequestData end) {
            return end.committed() ? "EndTxn (commit)" : "EndTxn (abort)";
        }
        return request.api();
    }
}
