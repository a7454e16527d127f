package io.github.kafkatxn.check.payments;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.check.Instance;
import io.github.kafkatxn.check.Verdict;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** To save time, only the loop and the processor get all faults. */
@Tag("exhaustive")
class PaymentsCheckTest {
    private static final String ABORT = "ERROR:stage1:PRODUCE:1";

    @Test
    void theLoopIsExactlyOnce() throws InterruptedException {
        Verdict verdict = Payments.check().run(Payments::loop);
        assertThat(verdict.kind()).as("%s", verdict).isEqualTo(Verdict.Kind.PASSED);
    }

    @Test
    void theProcessorIsExactlyOnce() throws InterruptedException {
        assertThat(Payments.check().run(Payments::processor).toString()).startsWith("PASSED");
    }

    @Test
    void thePlainLoopPassesWithoutAMistake() throws InterruptedException {
        var check = Payments.check()
                .only("ABORTED_INPUT|(ERROR|ZOMBIE|CRASH_AFTER|LATE_RESPONSE):stage1:(PRODUCE|END_TXN):1");

        assertThat(check.run(new PlainLoop(Mistake.NONE)).toString()).startsWith("PASSED");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    NO_REWIND                | ERROR:stage1:PRODUCE:1       | Lost: "order-
                    REWIND_ONLY_IF_COMMITTED | ERROR:stage1:PRODUCE:1       | Lost: "order-
                    SEEN_SET                 | ERROR:stage2:PRODUCE:1       | Lost: "order-4" = "paid 40 EUR"
                    COMMIT_SYNC              | CRASH_AFTER:stage2:END_TXN:1 | Extra: "order-4" = "paid 40 EUR"
                    NO_PLUS_ONE              | none                         | This needs no fault
                    READ_UNCOMMITTED         | ABORTED_INPUT                | Extra: "order-1" = "paid 10 EUR"
                    NO_GROUP_METADATA        | ZOMBIE:.*:PRODUCE:1          | Extra: "order-
                    RESEND_AFTER_TIMEOUT     | LATE_RESPONSE:.*:END_TXN:1   | Extra: "order-
                    """)
    void eachMistakeIsFound(Mistake mistake, String faults, String damage) throws InterruptedException {
        assertThat(Payments.check().only(faults).run(new PlainLoop(mistake)).toString())
                .startsWith("NOT_EXACTLY_ONCE")
                .contains(damage);
    }

    @Test
    void aTimeInTheOutputsIsNotBlamedOnAFault() throws InterruptedException {
        var application = new PlainLoop(Mistake.NONE, order -> order + " at " + System.nanoTime());
        var check = Payments.check().only(ABORT);

        assertThat(check.run(application).toString()).startsWith("UNDECIDED: Two runs without a fault differ");

        check.compareValuesBy((topic, value) -> new String(value, StandardCharsets.UTF_8).replaceAll(" at .*", ""));
        assertThat(check.run(application).toString()).startsWith("PASSED");
    }

    @Test
    void aRepeatedEffectOutsideKafkaIsNotFound() throws InterruptedException {
        AtomicInteger charges = new AtomicInteger();
        var application = new PlainLoop(Mistake.NONE, order -> {
            charges.incrementAndGet();
            return order;
        });

        assertThat(Payments.check().only(ABORT).run(application).toString()).startsWith("PASSED");
        assertThat(charges).as("charges for 6 orders in 3 runs").hasValueGreaterThan(18);
    }

    @Test
    void anApplicationThatCannotStartGetsItsException() throws InterruptedException {
        Verdict verdict = Payments.check().run(instance -> {
            throw new IllegalStateException("no database");
        });

        assertThat(verdict.toString()).startsWith("UNDECIDED").contains("no database");
    }

    @Test
    void aClientThatWouldSurviveACrashIsNamed() throws InterruptedException {
        Verdict verdict = Payments.check().only(ABORT).run(given -> {
            Map<String, Object> producer = new HashMap<>(given.producerConfig());
            producer.put("client.id", "my-own");
            new PlainLoop(Mistake.NONE)
                    .run(new Instance(given.name(), producer, given.consumerConfig(), given.running()));
        });

        assertThat(verdict.toString()).startsWith("UNDECIDED").contains("my-own");
    }
}
