package io.github.kafkatxn.internal.group;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RecordMemoryTest {
    private static final String LONG = "x".repeat(1_000_000);

    @Test
    void anExceptionCountsWithItsCausesAndSuppressedExceptions() {
        Exception failure = new Exception(LONG, new Exception(LONG));
        failure.getCause().addSuppressed(new Exception("closing", new Exception(LONG)));

        assertThat(RecordMemory.sizeOf(failure)).isBetween(6_000_000, 7_000_000);
    }

    @Test
    void eachExceptionOfACycleCountsOnce() {
        Exception root = new Exception(LONG);
        Exception failure = new Exception("outer", root);
        root.initCause(failure);
        failure.addSuppressed(root);

        assertThat(RecordMemory.sizeOf(failure)).isBetween(2_000_000, 3_000_000);
    }

    @Test
    void anExceptionWithoutAMessageCountsWithItsStackTrace() {
        assertThat(RecordMemory.sizeOf(new Exception())).isBetween(1_000, 100_000);
    }

    @Test
    void theSizeOfHugeMessagesDoesNotOverflow() {
        Exception failure = new Exception();
        for (int i = 0; i < 1_100; i++) {
            failure.addSuppressed(new Exception(LONG));
        }

        assertThat(RecordMemory.sizeOf(failure)).isBetween(100_000_000, Integer.MAX_VALUE / 4);
    }
}
