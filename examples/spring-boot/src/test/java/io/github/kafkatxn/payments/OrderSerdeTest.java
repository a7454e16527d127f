package io.github.kafkatxn.payments;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.payments.PaymentsApplication.Order;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.exc.MismatchedInputException;

class OrderSerdeTest {
    @Test
    void wholeCentsAreRead() {
        assertThat(read("250")).isEqualTo(new Order("ada", 250));
    }

    @Test
    void aFractionOfACentIsRejected() {
        assertThatThrownBy(() -> read("2.99")).rootCause().hasMessageContaining("2.99");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{\"payer\": \"ada\", \"cents\": 1}",
                "{\"customer\": null, \"cents\": 1}",
                "{\"customer\": \"ada\", \"amount\": 1}",
                "{\"customer\": \"ada\", \"cents\": null}"
            })
    void eachFieldIsRequired(String json) {
        assertThatThrownBy(() -> deserialize(json)).hasRootCauseInstanceOf(MismatchedInputException.class);
    }

    private static Order read(String cents) {
        return deserialize("{\"customer\": \"ada\", \"note\": 1, \"cents\": " + cents + "}");
    }

    private static Order deserialize(String json) {
        try (var serde = PaymentsApplication.ORDERS.newValueSerde()) {
            return serde.deserializer().deserialize("orders", json.getBytes(StandardCharsets.UTF_8));
        }
    }
}
