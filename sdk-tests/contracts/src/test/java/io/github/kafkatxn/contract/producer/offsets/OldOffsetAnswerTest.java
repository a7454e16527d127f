package io.github.kafkatxn.contract.producer.offsets;

import static io.github.kafkatxn.contract.producer.offsets.OffsetsFixture.IN;
import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.producer.Consumers;
import io.github.kafkatxn.result.ErrorClassifier;
import io.github.kafkatxn.result.ErrorClassifier.Condition;
import io.github.kafkatxn.result.Operation;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A wakeup has ended a call of {@code committed()}. Kafka's classic consumer keeps its answer for the next call. */
@Timeout(180)
@WithKafka
class OldOffsetAnswerTest {

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void rewindDoesNotGoBackBehindALaterCommit(String protocol, ReferenceCluster kafka) {
        Map<String, Object> properties = Map.of(
                "bootstrap.servers",
                kafka.bootstrapServers(),
                "group.id",
                OffsetsFixture.GROUP,
                "group.protocol",
                protocol,
                "enable.auto.commit",
                false);
        try (var fixture = new OffsetsFixture(kafka);
                var consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer())) {
            fixture.commit(3, IN);
            consumer.assign(List.of(IN));
            FaultRule slow = kafka.faults().on(ApiKey.OFFSET_FETCH).holdAnswer();
            var wakeup = CompletableFuture.runAsync(
                    () -> {
                        slow.awaitHit();
                        consumer.wakeup();
                    },
                    OWN_THREAD);
            assertThatThrownBy(() -> consumer.committed(Set.of(IN), Duration.ofMinutes(1)))
                    .isInstanceOf(WakeupException.class);
            wakeup.join();
            fixture.commit(7, IN);
            slow.release();

            var error = ErrorClassifier.classify(Operation.TRANSFORM, new Exception("on purpose"), Condition.USABLE);
            Consumers.rewind(consumer, List.of(), error, () -> true);

            assertThat(consumer.position(IN)).isEqualTo(7);
        }
    }
}
