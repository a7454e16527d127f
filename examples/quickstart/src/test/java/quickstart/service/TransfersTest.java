package quickstart.service;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.TransformTester;
import io.github.kafkatxn.processor.TransformVerdict;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import quickstart.service.Transfers.Order;
import quickstart.service.Transfers.Posting;
import tools.jackson.databind.exc.MismatchedInputException;

/** Runs the transform and its serdes without a cluster. */
class TransfersTest {
    @AutoClose
    private final TransformTester tester = TransformTester.of(ExactlyOnceProcessor.builder("unused:9092", "transfers")
            .on(Transfers.ORDERS, Transfers::apply)
            .deadLetterTopic("orders-dead")
            .maxDeadLettersInARow(10));

    @Test
    void anOrderHasADebitAndACredit() {
        var result = tester.process(Transfers.ORDERS, "order-1", new Order("A-1", "B-2", 250));

        assertEquals(
                new Posting("A-1", 250),
                result.outputs(Transfers.DEBITS).getFirst().value());
        assertEquals(
                new Posting("B-2", 250),
                result.outputs(Transfers.CREDITS).getFirst().value());
    }

    @ParameterizedTest
    @ValueSource(strings = {"from", "to", "cents"})
    void theDeserializerRequiresEachField(String field) {
        String renamed = Services.ORDER.replace(field, "other");
        String empty = renamed.replace("}", ", \"" + field + "\": null}");
        try (var serde = Transfers.ORDERS.newValueSerde()) {
            for (String json : List.of(renamed, empty)) {
                assertThrows(
                        MismatchedInputException.class,
                        () -> serde.deserializer().deserialize("orders", json.getBytes(UTF_8)),
                        json);
            }
        }
    }

    @Test
    void aNegativeAmountIsADeadLetter() {
        var result = tester.process(Transfers.ORDERS, "order-1", new Order("A-1", "B-2", -250));

        assertEquals(TransformVerdict.DEAD_LETTER, result.verdict());
    }

    @Test
    void anOrderWithoutARecipientIsADeadLetter() {
        var result = tester.process(Transfers.ORDERS, "order-1", new Order("A-1", null, 250));

        assertEquals(TransformVerdict.DEAD_LETTER, result.verdict());
    }
}
