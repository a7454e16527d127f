package io.github.kafkatxn.examples;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.deadletter.DeadLetters;
import io.github.kafkatxn.deadletter.LetterFilter;
import io.github.kafkatxn.processor.DeadLetterResult;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.OutageException;
import io.github.kafkatxn.processor.PartitionStatus;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.RecordFailedException;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.processor.TransformResult;
import io.github.kafkatxn.processor.TransformTester;
import io.github.kafkatxn.processor.TransformVerdict;
import io.github.resilience4j.core.IntervalFunction;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The Java code of the guide about failed records. {@code ReadmeTest} compares it with the guide. */
class FailedRecordsGuideTest {
    private static final Topic<String, String> REPLIES = PaymentProcessor.PAYMENTS;

    @Test
    void theUnitTestOfTheGuidePasses() {
        try (var tester = TransformTester.of(PaymentProcessor.builder("localhost:9092"))) {
            TransformResult paid = tester.process(PaymentProcessor.ORDERS, "bob", "200");
            assertEquals(
                    "paid 200", paid.outputs(PaymentProcessor.PAYMENTS).get(0).value());

            TransformResult negative = tester.process(PaymentProcessor.ORDERS, "carol", "-5");
            assertEquals(TransformVerdict.DEAD_LETTER, negative.verdict());
        }
    }

    @Test
    void theSettingsOfTheGuideFitTogether() {
        var builder = PaymentProcessor.builder("localhost:9092");
        settings(builder);

        try (var tester = TransformTester.of(builder)) {
            TransformResult negative = tester.process(PaymentProcessor.ORDERS, "carol", "-5");
            assertEquals(TransformVerdict.DEAD_LETTER, negative.verdict()); // It skips the retry topics.
        }
    }

    @Test
    void theOrderOfAFailingPartnerMovesToTheRetryTopic() {
        var builder = ExactlyOnceProcessor.builder("localhost:9092", "payment-service");
        settings(builder);
        builder.maxAttempts(1).on(PaymentProcessor.ORDERS, (order, _) -> {
            try {
                askIssuer(order.value());
            } catch (HttpTimeoutException e) {
                throw new RecordFailedException("the issuer of this card does not answer", e);
            }
        });

        try (var tester = TransformTester.of(builder)) {
            assertThat(tester.process(PaymentProcessor.ORDERS, "bob", "200").retryTopic())
                    .contains("payment-service-retry-1m");
        }
    }

    private static void askIssuer(String order) throws HttpTimeoutException {
        throw new HttpTimeoutException("no answer for " + order);
    }

    @Test
    @Tag("exhaustive")
    void eachDeadLetterGetsOneReplyAlsoAnOldOneAndAReplay() {
        try (var kafka = ReferenceCluster.start()) {
            kafka.createTopics("orders", "payments", "orders-dead", "payment-service-replays");
            kafka.produce("orders", "bob", "200");
            kafka.produce("orders", "carol", "-5");
            try (var payments =
                            PaymentProcessor.builder(kafka.bootstrapServers()).build();
                    var replies = replies(kafka.bootstrapServers()).build()) {
                payments.start();
                awaitRecords(kafka, "orders-dead", 1);
                replies.start();
                awaitRecords(kafka, "payments", 2);

                payments.deadLetters().build().replay(LetterFilter.all());
                awaitRecords(kafka, "payments", 3);
            }

            assertThat(kafka.records("payments"))
                    .map(reply -> reply.key() + ":" + reply.value())
                    .containsExactly("bob:paid 200", "carol:failed", "carol:failed");
        }
    }

    @Test
    void anUnreadableOrderGetsAReplyAndTheDeadLetterOfAnotherGroupGetsNone() {
        var letters = Topic.of("orders-dead", Serdes::String, Serdes::ByteArray);
        try (var tester = TransformTester.of(replies("localhost:9092"))) {
            var letter = new ProducerRecord<>("orders-dead", "dave", new byte[] {-1});
            assertThat(tester.process(letters, letter).outputs())
                    .as("without headers")
                    .hasSize(1);

            letter.headers().add("kafkatxn.dead-letter.group", "shipping".getBytes(UTF_8));
            assertThat(tester.process(letters, letter).outputs()).isEmpty();
        }
    }

    static ProcessorBuilder<ExactlyOnceProcessor> replies(String servers) {
        // The values stay bytes, because a record may have failed in its deserializer.
        var letters = Topic.of("orders-dead", Serdes::String, Serdes::ByteArray);
        return ExactlyOnceProcessor.builder(servers, "payment-failures").on(letters, (letter, outputs) -> {
            // Other groups may share the topic. The dead letter of a very large record has no such header.
            var group = letter.headers().lastHeader("kafkatxn.dead-letter.group");
            if (group == null || new String(group.value(), UTF_8).equals("payment-service")) {
                outputs.send(REPLIES, letter.key(), "failed");
            }
        });
    }

    private static void awaitRecords(ReferenceCluster kafka, String topic, int count) {
        await().atMost(Duration.ofSeconds(90)).until(() -> kafka.records(topic).size() >= count);
    }

    static void settings(ProcessorBuilder<?> builder) {
        builder.deadLetterTopic("orders-dead").maxDeadLettersInARow(10);

        builder.maxAttempts(5).backoff(IntervalFunction.ofExponentialRandomBackoff(100, 2));

        builder.retryTopic("payment-service-retry-1m", Duration.ofMinutes(1))
                .retryTopic("payment-service-retry-1h", Duration.ofHours(1))
                .countRetryMoves();

        builder.parallelism(20).rateLimit(100);

        builder.replayTopic("payment-service-replays");
    }

    static void retryAfter(HttpResponse<?> response) {
        if (response.statusCode() == 429) {
            long seconds = response.headers()
                    .firstValue("Retry-After")
                    .filter(value -> value.matches("\\d{1,9}")) // the header can also be a date
                    .map(Long::parseLong)
                    .orElse(1L);
            throw OutageException.forAllRecords("the bank limits our requests", null, Duration.ofSeconds(seconds));
        }
    }

    static void letters(ExactlyOnceProcessor processor, Instant deployedAt, String id) {
        DeadLetters letters = processor.deadLetters().build();
        System.out.println(letters.count(LetterFilter.all()).byException());

        LetterFilter bug =
                LetterFilter.all().exception("java.lang.NullPointerException").since(deployedAt);
        for (var letter : letters.list(bug, null, 100).letters()) {
            System.out.println(letter.id() + ": " + letter.message());
        }
        letters.discard(LetterFilter.of(List.of(id)));
        letters.replay(bug);
    }

    static DeadLetterResult stuck(ExactlyOnceProcessor processor) throws InterruptedException {
        for (PartitionStatus status : processor.status()) {
            System.out.println(status.partition() + ": lag " + status.lag() + ", waits for " + status.waiting());
        }

        DeadLetterResult result = processor.deadLetter(new TopicPartition("orders", 3), 1207);
        return result;
    }
}
