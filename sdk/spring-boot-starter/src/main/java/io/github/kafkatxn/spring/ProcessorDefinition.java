package io.github.kafkatxn.spring;

import io.github.kafkatxn.processor.ProcessorBuilder;

/**
 * A bean that defines one processor. The application context starts and stops the processor.
 *
 * <pre>
 * &#64;Bean
 * ProcessorDefinition payments() {
 *     return processor -&gt;
 *             processor.on(ORDERS, (order, outputs) -&gt; outputs.send(PAYMENTS, order.key(), toPayment(order)));
 * }
 * </pre>
 *
 * <p>Each processor needs the property {@code kafka-txn.processors.<bean>.group-id}. Do not change it: a new group
 * processes all records again, or skips them if its offset reset is {@code latest}.
 *
 * <p>With a {@code JdbcTransform}, the starter detects such a change. The start fails if the group has no positions,
 * but a group that no processor of the application uses has positions for one of its topics. To confirm a second group,
 * list the other id in {@code other-groups}.
 *
 * <p>The starter does not start a bean of the type {@code ExactlyOnceProcessor}. Of the errors of the preflight check,
 * only a renamed group fails the start of the application.
 *
 * <p>In a {@code JdbcTransform}, Hibernate's post-commit listeners run when the database commits, possibly after
 * several records. Their entities can be detached by then, so the transform must load each lazy association that a
 * listener reads.
 *
 * <p>Such a listener must catch and log its exceptions. If it throws, Hibernate skips the listeners of the other
 * records, usually without a warning. The records are still applied, and their outputs are sent. The log may report a
 * failed attempt or a dead letter, but no dead letter is written.
 *
 * <p>With a routing {@code DataSource}, a {@code readOnly} method in a {@code JdbcTransform} may choose a replica, but
 * reads the default target. The target of all threads may change at any time, as in a switchover; an open transaction
 * finishes on its former target.
 */
@FunctionalInterface
public interface ProcessorDefinition {

    /**
     * Adds the transforms and any other settings. The starter calls this method at each start. It also calls it if you
     * call {@link ManagedProcessor#preflight()} before the first start. The properties
     * {@code kafka-txn.processors.<bean>.*} then override the settings.
     *
     * @param processor a new builder with the connection of {@code spring.kafka.*}; do not call {@code build()}
     */
    void define(ProcessorBuilder<?> processor);
}
