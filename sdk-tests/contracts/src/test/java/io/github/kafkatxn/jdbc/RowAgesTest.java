package io.github.kafkatxn.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RowAgesTest {
    private final RowAges ages = new RowAges();

    @Test
    void aRowAlsoAgesWhileOlderRowsWait() {
        assertThat(ages.observe(1, 10, 100)).isZero();
        assertThat(ages.observe(5, 20, 130)).hasNanos(30);
        assertThat(ages.observe(11, 20, 150)).hasNanos(20);
        assertThat(ages.observe(21, 21, 170)).isZero();
    }

    @Test
    void aLongOutageNeverMakesARowOlderThanItIs() {
        for (int id = 0; id < 50_000; id++) {
            assertThat(ages.observe(0, id, id)).hasNanos(id);
        }
        assertThat(ages.observe(20_001, 50_000, 50_001).toNanos()).isBetween(29_000L, 30_000L);
    }
}
