package io.github.kafkatxn.differential;

import java.util.List;
import org.junit.jupiter.api.Tag;

/** Runs the scenarios with {@code transaction.version} 2. */
@Tag("exhaustive")
class TransactionVersion2DifferentialTest extends TransactionVersionDifferentialTest {
    TransactionVersion2DifferentialTest() throws Exception {
        super(2, List.of("transactions", "offsets", "queries", "shares"));
    }
}
