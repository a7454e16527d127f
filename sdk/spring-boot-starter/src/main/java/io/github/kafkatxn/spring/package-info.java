/**
 * Runs processors in a Spring Boot application. Each {@link io.github.kafkatxn.spring.ProcessorDefinition} bean is one
 * processor, which connects with {@code spring.kafka.*}, and starts and stops with the application.
 *
 * <pre>
 * &#64;Bean
 * ProcessorDefinition payments() {
 *     return processor -&gt;
 *             processor.on(ORDERS, (order, outputs) -&gt; outputs.send(PAYMENTS, order.key(), "paid " + order.value()));
 * }
 * </pre>
 *
 * <p>Name its group with {@code kafka-txn.processors.payments.group-id=payments}.
 * {@link io.github.kafkatxn.spring.KafkaTxnProperties} has the properties. The bean
 * {@link io.github.kafkatxn.spring.Processors} controls the processors, and
 * {@link io.github.kafkatxn.spring.OutboxTemplate} sends records from a {@code @Transactional} method. The page
 * {@code reference/spring-boot.md} of the manual has the rules for transactions, JPA and health checks.
 */
@NullMarked
package io.github.kafkatxn.spring;

import org.jspecify.annotations.NullMarked;
