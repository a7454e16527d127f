// For contributors: start with KafkaTxnAutoConfiguration, which creates the beans, and then read ProcessorFactory and
// ManagedProcessor. The classes by subject:
//
// - Auto-configuration: KafkaTxnAutoConfiguration, DatabaseAutoConfiguration.
// - Properties: KafkaTxnProperties, ProcessorProperties, FailureProperties, ClientProperties, GroupIds.
// - Checks and messages at the start: SdkVersionCheck, SpringBootVersionCheck, PropertyWarnings, KafkaManagerCheck,
//   LateSendCheck, IgnoredProperties, SharedInputs, SettingsFailureAnalyzer, BindingFailureAnalyzer,
//   OutboxFailureAnalyzer.
// - Building and running processors: ProcessorDefinition, ProcessorCustomizer, ProcessorFactory, Processors,
//   ManagedProcessor.
// - Status, health, meters and hooks: ProcessorStatus, StatusTracker, ProcessorHealth, BrokerHealth, Instrumentation,
//   HookBeans.
// - The database transaction of a record: SpringTransaction, TransactionManagers, CheckedExceptionGuard,
//   TimeoutRestorer.
// - The methods that join it: IsolationInterceptor, JoinedMethods, RecordIsolation, RecordTenant.
// - The outbox: OutboxTemplate, OutboxLifecycle, DatabaseTransactionMark, HibernateBatch.
// - The endpoint of the processors: ProcessorsEndpoint, ProcessorsEndpointProperties, ProcessorsWebExtension,
//   PartitionView.
// - The endpoint of the dead letters: DeadLettersEndpoint, DeadLettersEndpointProperties, LetterParameters,
//   LetterViews, WithoutOwnEndpoint.
// - Hiding the data of customers: ShowValues, HiddenMessages.
// - Refusing write requests that are malformed or come from another site: WriteRoutes, StrictRequests,
//   UnreadableRequests, FormRequests, CrossSiteRequests, ReactiveCrossSiteRequests, JerseyRequestConfiguration.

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
