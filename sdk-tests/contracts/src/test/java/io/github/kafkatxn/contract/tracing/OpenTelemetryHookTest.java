package io.github.kafkatxn.contract.tracing;

import io.github.kafkatxn.tracing.OpenTelemetryHook;
import io.github.kafkatxn.tracing.RecordHook;

class OpenTelemetryHookTest extends TracingContract {
    @Override
    RecordHook newHook() {
        return OpenTelemetryHook.create(sdk);
    }
}
