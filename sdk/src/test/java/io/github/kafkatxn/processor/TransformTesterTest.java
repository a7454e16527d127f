package io.github.kafkatxn.processor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Test;

class TransformTesterTest {
    private static final Topic<String, Long> ORDERS = Topic.of("orders", Serdes::String, Serdes::Long);
    private static final Topic<String, String> PAYMENTS = Topic.of("payments", Serdes::String, Serdes::String);
    private static final Topic<String, Long> TOTALS = Topic.of("totals", Serdes::String, Serdes::Long);

    private final ProcessorBuilder<?> builder = ExactlyOnceProcessor.builder("localhost:1", "shop");

    @Test
    void theOutputsPassThroughTheSerdesOnTheCallingThread() {
        builder.copyHeaders("tenant").on(ORDERS, (order, outputs) -> {
            outputs.send(PAYMENTS, order.key(), Thread.currentThread().getName());
            outputs.send(TOTALS, order.partition() + "@" + order.timestamp(), order.value() + 1);
        });
        var order = new ProducerRecord<>("orders", 3, 77L, "a", 41L);
        order.headers().add("tenant", new byte[] {9});

        try (var tester = TransformTester.of(builder)) {
            TransformResult result = tester.process(ORDERS, order);

            assertThat(result.verdict()).isEqualTo(TransformVerdict.SUCCESS);
            assertThat(result.outputs()).extracting(ProducerRecord::topic).containsExactly("payments", "totals");
            assertThat(result.outputs(PAYMENTS))
                    .extracting(ProducerRecord::value)
                    .containsExactly(Thread.currentThread().getName());
            assertThat(result.outputs(TOTALS))
                    .containsExactly(new ProducerRecord<>("totals", null, "3@77", 42L, order.headers()));
            assertThatIllegalStateException().isThrownBy(result::nextAttempt).withMessageContaining("SUCCESS");
        }
    }

    @Test
    void aFailingRecordPassesItsAttemptsAndRetryTopics() {
        List<String> seen = new ArrayList<>();
        builder.deadLetterTopic("dead")
                .maxAttempts(2)
                .backoff(attempts -> 500L)
                .retryTopic("later", Duration.ofHours(1))
                .on(ORDERS, (order, outputs) -> {
                    seen.add(order.topic() + " " + order.value());
                    outputs.send(PAYMENTS, "a", "discarded");
                    throw new IllegalStateException("broken");
                });

        try (var tester = TransformTester.of(builder)) {
            TransformResult first = tester.process(ORDERS, "a", 1L);
            TransformResult second = first.nextAttempt();
            TransformResult third = second.nextAttempt();

            assertThat(List.of(first, second, third, third.nextAttempt()))
                    .allSatisfy(result -> assertThat(result.outputs()).isEmpty())
                    .extracting(result -> result.verdict() + " " + result.delay())
                    .containsExactly("RETRY PT0.5S", "RETRY_TOPIC PT1H", "RETRY PT0.5S", "DEAD_LETTER PT0S");
            assertThat(second.retryTopic()).contains("later");
            assertThat(seen).hasSize(4).containsOnly("orders 1");
        }
    }

    @Test
    void anOutageUsesNoAttempt() {
        builder.maxAttempts(1).outage(ArithmeticException.class::isInstance).on(ORDERS, (order, outputs) -> {
            throw order.value() == 0
                    ? new ArithmeticException()
                    : new OutageException("503", null, Duration.ofSeconds(7));
        });

        try (var tester = TransformTester.of(builder)) {
            assertThat(tester.process(ORDERS, "a", 0L).nextAttempt().verdict()).isEqualTo(TransformVerdict.OUTAGE);
            assertThat(tester.process(ORDERS, "a", 1L).delay()).hasSeconds(7);
        }
    }

    @Test
    void malformedInputIsADeadLetterAtOnceAndALargeOutputFails() {
        builder.deadLetterTopic("dead")
                .onBatch(ORDERS, (orders, outputs) -> outputs.send(PAYMENTS, "a", "x".repeat(2_000_000)));

        try (var tester = TransformTester.of(builder)) {
            TransformResult malformed = tester.process(Topic.of("orders", Serdes::String, Serdes::String), "a", "text");

            assertThat(malformed.verdict()).isEqualTo(TransformVerdict.DEAD_LETTER);
            assertThat(malformed.failure()).containsInstanceOf(SerializationException.class);
            assertThat(tester.process(ORDERS, "a", 1L).failure()).containsInstanceOf(RecordTooLargeException.class);
        }
    }

    @Test
    void aStopHasItsReasonButAFailedAssertionReachesTheTest() {
        builder.on(ORDERS, (order, outputs) -> {
            switch (order.key()) {
                case "rejected" -> throw new RejectedRecordException("no account");
                case "error" -> throw new NoClassDefFoundError("Bank");
                default -> throw new AssertionError("of the test");
            }
        });

        try (var tester = TransformTester.of(builder)) {
            assertThat(tester.process(ORDERS, "rejected", 1L).stopReason().map(StopReason::kind))
                    .contains(StopReason.Kind.POISON_RECORD);
            assertThat(tester.process(ORDERS, "error", 1L).stopReason().map(StopReason::kind))
                    .contains(StopReason.Kind.UNEXPECTED);
            assertThatThrownBy(() -> tester.process(ORDERS, "assertion", 1L)).hasMessage("of the test");
        }
    }

    @Test
    void aLateSendFailsTheClose() {
        List<Outputs> kept = new ArrayList<>();
        TransformTester tester = TransformTester.of(builder.on(ORDERS, (order, outputs) -> kept.add(outputs)));
        tester.process(ORDERS, "a", 1L);

        assertThatIllegalStateException().isThrownBy(() -> kept.get(0).send(PAYMENTS, "a", "late"));
        assertThatIllegalStateException().isThrownBy(tester::close).withMessageContaining("had ended");
        assertThatIllegalStateException()
                .isThrownBy(() -> tester.process(ORDERS, "a", 1L))
                .withMessageContaining("closed");
    }

    @Test
    void itRefusesUnknownTopics() {
        builder.on(ORDERS, (order, outputs) -> {});

        try (var tester = TransformTester.of(builder)) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> tester.process(TOTALS, "a", 1L))
                    .withMessageContaining("totals has no transform. The input topics are [orders]");
        }
    }
}
