package io.github.kafkatxn.payments;

import org.junit.jupiter.api.Tag;

/** Without {@code spring.kafka.bootstrap-servers}, the application starts the reference cluster. */
@Tag("exhaustive")
class PaymentsOnLocalKafkaTest extends PaymentsContract {}
