package io.github.kafkatxn.processor.internal.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.StopReason.Kind;
import io.github.kafkatxn.processor.internal.core.failure.StopReasons;
import io.github.kafkatxn.result.ErrorClassifier;
import io.github.kafkatxn.result.ErrorClassifier.Condition;
import io.github.kafkatxn.result.Operation;
import java.io.IOException;
import java.util.stream.Stream;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

class StopReasonsTest {
    static Stream<Arguments> errors() {
        return Stream.of(
                arguments(Operation.POLL, new GroupAuthorizationException("denied"), Kind.CONFIGURATION),
                arguments(Operation.INIT, new KafkaException("unknown"), Kind.CONFIGURATION),
                arguments(Operation.INIT, new IllegalStateException("defect"), Kind.UNEXPECTED),
                arguments(Operation.POLL, new KafkaException("unknown"), Kind.UNEXPECTED));
    }

    @ParameterizedTest
    @MethodSource("errors")
    void onlyAWrongSettingOrAClientThatCannotStartBlamesTheConfiguration(
            Operation operation, Throwable thrown, Kind expected) {
        StopReason reason = reason(operation, thrown);

        assertThat(reason.kind()).isEqualTo(expected);
        assertThat(reason.cause()).containsSame(thrown);
    }

    @ParameterizedTest
    @EnumSource(names = {"SEND_OFFSETS", "COMMIT"})
    void theAdviceDoesNotAskTheUserToEndATransactionOrToCreateAProducer(Operation operation) {
        assertThat(reason(operation, new SaslAuthenticationException("expired")).message())
                .contains("Next: change the client's credentials")
                .endsWith(" before trying again.");
    }

    @Test
    void aClientThatCannotBeCreatedReportsItsWrongSettingWithoutFurtherAdvice() {
        Exception wrong = new ConfigException("linger.ms", "soon");

        StopReason reason = StopReasons.unexpected("the lane", new KafkaException("Failed to construct", wrong));

        assertThat(reason.kind()).isEqualTo(Kind.CONFIGURATION);
        assertThat(reason.message()).contains("linger.ms").doesNotContain("Next:");
        assertThat(reason.cause()).containsSame(wrong);
    }

    @Test
    void anUnexpectedExceptionIsReportedWithItsPlaceAndItsCauses() {
        assertThat(StopReasons.unexpected("the lane", new IllegalStateException("defect", new IOException("disk"))))
                .hasToString("UNEXPECTED: Unexpected exception in the lane: java.lang.IllegalStateException: defect;"
                        + " caused by java.io.IOException: disk");
        assertThat(StopReasons.unexpected("the lane", new KafkaException("unknown"))
                        .message())
                .endsWith("KafkaException: unknown");
    }

    private static StopReason reason(Operation operation, Throwable thrown) {
        return StopReasons.of(ErrorClassifier.classify(operation, thrown, Condition.USABLE));
    }
}
