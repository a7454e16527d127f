/**
 * Reports transactions, records, outages and the lag to Micrometer, as metrics and observations.
 *
 * <pre>{@code
 * TransactionMetrics metrics = TransactionMetrics.create(meterRegistry);
 * var builder = ExactlyOnceProcessor.builder("localhost:9092", "payment-service").listener(metrics);
 * }</pre>
 *
 * <p>{@link io.github.kafkatxn.metrics.TransactionMetrics} lists the metrics. Only this package and two classes of
 * {@code io.github.kafkatxn.tracing} use Micrometer. Everything else works without {@code micrometer-core} and
 * {@code micrometer-observation} on the class path.
 */
@NullMarked
package io.github.kafkatxn.metrics;

import org.jspecify.annotations.NullMarked;
