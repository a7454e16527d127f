package io.github.kafkatxn.tracing.internal;

import io.github.kafkatxn.tracing.RecordHook.Scope;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceState;

/**
 * Keeps the library's own polling out of the traces. Without a current span, OpenTelemetry's Java agent starts a trace
 * for each SQL statement. Its default sampler drops the children of a span that is not sampled.
 *
 * <p>Send no record in this scope, because its consumers would inherit that decision.
 */
public final class Untraced {
    private static volatile boolean hasApi = true;

    private Untraced() {}

    /** {@return the scope, which this thread closes} Does nothing if the application lacks OpenTelemetry's API. */
    public static Scope begin() {
        if (hasApi) {
            try {
                return Api.begin();
            } catch (LinkageError _) {
                hasApi = false;
            }
        }
        return Scope.NONE;
    }

    private static final class Api {
        /** The sampler ignores a parent whose ids are zero. */
        private static final Span UNSAMPLED = Span.wrap(SpanContext.create(
                "0".repeat(31) + "1", "0".repeat(15) + "1", TraceFlags.getDefault(), TraceState.getDefault()));

        @SuppressWarnings("MustBeClosedChecker") // The caller closes the returned scope.
        static Scope begin() {
            return UNSAMPLED.makeCurrent()::close;
        }
    }
}
