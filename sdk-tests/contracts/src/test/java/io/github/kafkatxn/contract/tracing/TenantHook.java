package io.github.kafkatxn.contract.tracing;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.github.kafkatxn.tracing.RecordHook;
import java.util.List;
import org.apache.kafka.common.header.Header;

/** The hook of the guide. */
final class TenantHook implements RecordHook {
    static final ThreadLocal<String> TENANT = new ThreadLocal<>();

    @Override
    public Scope beginAttempt(Attempt attempt) {
        List<Header> tenants = attempt.inputs().stream()
                .map(input -> input.headers().lastHeader("tenant"))
                .distinct()
                .toList();
        // The records of a batch can belong to several tenants.
        Header tenant = tenants.size() == 1 ? tenants.get(0) : null;
        TENANT.set(tenant == null ? null : new String(tenant.value(), UTF_8));
        return TENANT::remove;
    }
}
