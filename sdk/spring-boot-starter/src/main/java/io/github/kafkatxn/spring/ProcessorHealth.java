package io.github.kafkatxn.spring;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;

/** The health of one processor. An outage or a stuck partition is not DOWN, because a restart would not end it. */
final class ProcessorHealth implements HealthIndicator {
    private final ManagedProcessor processor;

    ProcessorHealth(ManagedProcessor processor) {
        this.processor = processor;
    }

    @Override
    public Health health() {
        ProcessorStatus status = processor.status();
        Health.Builder health = switch (status.state()) {
            case RUNNING, PAUSED -> Health.up();
            case STARTING -> Health.outOfService();
            case STOPPED -> Health.unknown();
            case FAILED -> Health.down();
        };
        Map<String, Object> details = new LinkedHashMap<>();
        details.put("state", status.state());
        details.put("stopReason", status.stopReason());
        details.put("waitReason", status.waitReason());
        details.put("lag", status.lag());
        details.put("lastCommit", status.lastCommit());
        details.put("outage", status.outage());
        var partitions = processor.partitions();
        var stuck = PartitionView.stuck(partitions);
        details.put("stuck", stuck.isEmpty() ? null : stuck);
        var paused = PartitionView.pausedTopics(partitions);
        details.put("pausedTopics", paused.isEmpty() || status.state() == ProcessorStatus.State.PAUSED ? null : paused);
        int suspended = processor.suspendedRecords();
        details.put("suspendedRecords", suspended == 0 ? null : suspended);
        details.put("preflight", status.preflight());
        details.values().removeIf(Objects::isNull);
        return health.withDetails(details).build();
    }
}
