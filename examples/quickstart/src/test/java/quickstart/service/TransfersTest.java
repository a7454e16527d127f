package quickstart.service;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.TransformTester;
import io.github.kafkatxn.processor.TransformVerdict;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import quickstart.service.Transfers.Booking;
import quickstart.service.Transfers.Order;

/** Runs the transform and its serdes without a cluster. */
class TransfersTest {
    @AutoClose
    private final TransformTester tester = TransformTester.of(ExactlyOnceProcessor.builder("unused:9092", "transfers")
            .on(Transfers.ORDERS, Transfers::book)
            .deadLetterTopic("orders-dead")
            .maxDeadLettersInARow(10));

    @Test
    void anOrderHasADebitAndACredit() {
        var result = tester.process(Transfers.ORDERS, "order-1", new Order("A-1", "B-2", 250));

        assertEquals(
                new Booking("A-1", 250), result.outputs(Transfers.DEBITS).get(0).value());
        assertEquals(
                new Booking("B-2", 250),
                result.outputs(Transfers.CREDITS).get(0).value());
    }

    @Test
    void anOrderWithoutARecipientIsADeadLetter() {
        var result = tester.process(Transfers.ORDERS, "order-1", new Order("A-1", null, 250));

        assertEquals(TransformVerdict.DEAD_LETTER, result.verdict());
    }
}
