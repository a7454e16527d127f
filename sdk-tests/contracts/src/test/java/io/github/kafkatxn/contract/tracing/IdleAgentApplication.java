package io.github.kafkatxn.contract.tracing;

import static io.github.kafkatxn.contract.tracing.HookFixture.IN;
import static io.github.kafkatxn.contract.tracing.HookFixture.OUT;

import io.github.kafkatxn.jdbc.Database;
import io.github.kafkatxn.jdbc.Outbox;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.ShareProcessor;
import io.github.kafkatxn.tracing.OpenTelemetryHook;
import io.github.kafkatxn.tracing.RecordHook;
import io.opentelemetry.api.GlobalOpenTelemetry;

/** Runs with the Java agent of OpenTelemetry. Two processors copy the input, and the outbox has nothing to send. */
public final class IdleAgentApplication {
    private IdleAgentApplication() {}

    public static void main(String[] args) throws Exception {
        RecordHook tracing = OpenTelemetryHook.create(GlobalOpenTelemetry.get());
        Outbox.builder(Database.of(HookFixture.newDatabase()), args[0], "outbox")
                .hook(tracing)
                .start();
        ShareProcessor.builder(args[0], "shared")
                .atLeastOnce()
                .deadLetterTopic("dead")
                .hook(tracing)
                .on(IN, (record, outputs) -> outputs.send(OUT, record.key(), record.value()))
                .build()
                .start();
        System.out.println(ExactlyOnceProcessor.builder(args[0], "payments")
                .hook(tracing)
                .on(IN, (record, outputs) -> outputs.send(OUT, record.key(), record.value()))
                .build()
                .run());
    }
}
