package io.github.kafkatxn.differential;

import java.util.List;
import org.junit.jupiter.api.Tag;

/** Runs the scenarios with {@code transaction.version} 1. */
@Tag("nightly")
class TransactionVersion1DifferentialTest extends TransactionVersionDifferentialTest {
    TransactionVersion1DifferentialTest() throws Exception {
        super(1, List.of("transactions", "offsets", "queries"));
    }
}
