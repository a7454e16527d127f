/**
 * Reads records from Kafka, passes them to your code, and writes the results exactly once. A processor commits the
 * outputs of a record and its offset in one transaction, and recovers from failures by itself.
 *
 * <pre>{@code
 * Topic<String, String> orders = Topic.of("orders", Serdes::String, Serdes::String);
 * Topic<String, String> payments = Topic.of("payments", Serdes::String, Serdes::String);
 *
 * ExactlyOnceProcessor processor = ExactlyOnceProcessor.builder("localhost:9092", "payment-service")
 *         .on(orders, (order, outputs) -> outputs.send(payments, order.key(), "paid " + order.value()))
 *         .deadLetterTopic("orders-dead")
 *         .maxDeadLettersInARow(10)
 *         .build();
 * processor.start();
 * }</pre>
 *
 * <p>Start at {@link io.github.kafkatxn.processor.ExactlyOnceProcessor}, or at
 * {@link io.github.kafkatxn.processor.ShareProcessor} for a share group.
 * {@link io.github.kafkatxn.processor.ProcessorBuilder} has the settings, and
 * {@link io.github.kafkatxn.processor.TransformTester} tests your code without a broker.
 */
@NullMarked
package io.github.kafkatxn.processor;

import org.jspecify.annotations.NullMarked;
