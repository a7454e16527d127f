package io.github.kafkatxn.payments;

/** Without {@code spring.kafka.bootstrap-servers}, the application starts the reference cluster. */
class PaymentsOnLocalKafkaTest extends PaymentsContract {}
