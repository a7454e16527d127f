package io.github.kafkatxn.producer.internal.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InvalidTxnTimeoutException;
import org.apache.kafka.common.errors.OffsetMetadataTooLarge;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownServerException;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class SpecificExceptionsTest {
    @Test
    void findsTheExceptionClassOfAnErrorMessage() {
        assertThat(typed("Unexpected error in InitProducerIdResponse; ", Errors.INVALID_TRANSACTION_TIMEOUT))
                .isInstanceOf(InvalidTxnTimeoutException.class)
                .hasMessageContaining("Unexpected error in InitProducerIdResponse; ");
        assertThat(typed("Unexpected error in TxnOffsetCommitResponse: ", Errors.TOPIC_AUTHORIZATION_FAILED))
                .isInstanceOf(TopicAuthorizationException.class);
        assertThat(typed("Unexpected error in TxnOffsetCommitResponse: ", Errors.OFFSET_METADATA_TOO_LARGE))
                .isInstanceOf(OffsetMetadataTooLarge.class);
        assertThat(typed(
                        "Could not find a coordinator with type TRANSACTION with key id due to unexpected error: ",
                        Errors.UNKNOWN_SERVER_ERROR))
                .isInstanceOf(UnknownServerException.class);
    }

    /** After a fatal error, {@code KafkaProducer} throws such an exception from every call. */
    @Test
    void findsTheExceptionClassOfACause() {
        KafkaException bare = new KafkaException(
                "Unexpected error in InitProducerIdResponse; " + Errors.UNKNOWN_SERVER_ERROR.message());

        assertThat(SpecificExceptions.typed(new KafkaException("in an error state", bare)))
                .hasMessage("in an error state")
                .hasCauseInstanceOf(UnknownServerException.class);
    }

    @Test
    void findsTheExceptionClassOfEveryError() {
        for (Errors error : Errors.values()) {
            if (error != Errors.NONE) {
                Throwable typed = typed("Unexpected error in AddOffsetsToTxnResponse: ", error);
                assertThat(typed.getClass())
                        .as(error.name())
                        .isEqualTo(error.exception().getClass());
                assertThat(typed.getSuppressed()).as(error.name()).hasSize(1);
            }
        }
    }

    @Test
    void doesNotChangeOtherExceptions() {
        for (Throwable failure : new Throwable[] {
            new KafkaException("something else"),
            new KafkaException("Unexpected error in InitProducerIdResponse; an unknown message"),
            new KafkaException(),
            new TimeoutException(
                    "Unexpected error in InitProducerIdResponse; " + Errors.INVALID_TRANSACTION_TIMEOUT.message())
        }) {
            assertThat(SpecificExceptions.typed(failure)).isSameAs(failure);
        }
    }

    private static Throwable typed(String prefix, Errors error) {
        return SpecificExceptions.typed(new KafkaException(prefix + error.message()));
    }
}
