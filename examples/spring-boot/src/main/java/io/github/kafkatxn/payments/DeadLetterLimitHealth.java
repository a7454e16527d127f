package io.github.kafkatxn.payments;

import io.github.kafkatxn.processor.PartitionStatus;
import io.github.kafkatxn.processor.WaitReason;
import io.github.kafkatxn.spring.ManagedProcessor;
import io.github.kafkatxn.spring.Processors;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.stereotype.Component;

/**
 * DOWN while orders wait because too many in a row have failed, probably after a broken deployment. Keep it out of the
 * probes: each restart would write further dead letters, and the service can still accept orders.
 */
@Component("deadLetterLimit")
class DeadLetterLimitHealth implements HealthIndicator {
    private final Processors processors;

    DeadLetterLimitHealth(Processors processors) {
        this.processors = processors;
    }

    @Override
    public Health health() {
        Health.Builder health = Health.up();
        for (ManagedProcessor processor : processors.all().values()) {
            for (PartitionStatus status : processor.partitions()) {
                var wait = status.waiting();
                if (wait != null && wait.reason() == WaitReason.TOO_MANY_DEAD_LETTERS) {
                    health.down().withDetail(status.partition().toString(), "waits at offset " + wait.offset());
                }
            }
        }
        return health.build();
    }
}
