/**
 * Carries traces and other context from an input record to its transform, and from there to the outputs.
 *
 * <pre>{@code
 * RecordHook tracing = OpenTelemetryHook.create(GlobalOpenTelemetry.get());
 * var builder = ExactlyOnceProcessor.builder("localhost:9092", "payment-service").hook(tracing);
 * }</pre>
 *
 * <p>{@link io.github.kafkatxn.tracing.OpenTelemetryHook} needs the API of OpenTelemetry, and
 * {@link io.github.kafkatxn.tracing.ObservationHook} needs Micrometer. For your own context, implement
 * {@link io.github.kafkatxn.tracing.RecordHook}, which needs no other library.
 */
@NullMarked
package io.github.kafkatxn.tracing;

import org.jspecify.annotations.NullMarked;
