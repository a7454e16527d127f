package io.github.kafkatxn.internal.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class IdleCacheTest {
    private final AtomicLong now = new AtomicLong(Long.MAX_VALUE - 5); // The clock may overflow.

    @Test
    void anUnusedValueIsRemoved() {
        IdleCache<String, Integer> cache = new IdleCache<>(Duration.ofMillis(10), now::get);
        cache.put("a", 1);
        pass(10);
        assertThat(cache.get("a")).isEqualTo(1);
        pass(10);
        assertThat(cache.get("a")).as("used in between").isEqualTo(1);
        pass(11);
        assertThat(cache.get("a")).isNull();
    }

    @Test
    void aNewValueReplacesTheOldOne() {
        IdleCache<String, Integer> cache = new IdleCache<>(Duration.ofMillis(10), now::get);
        cache.put("a", 1);
        pass(9);
        cache.put("a", 2);
        pass(9);
        assertThat(cache.get("a")).isEqualTo(2);
        cache.remove("a");
        assertThat(cache.get("a")).isNull();
    }

    /** Each call with offsets puts the ids of all its topics, so the cost of a put must not grow with their number. */
    @Test
    void aPutLooksOnlyAtTheOldestValues() {
        IdleCache<String, Integer> cache = new IdleCache<>(Duration.ofMillis(10), now::get);
        cache.put("oldest", 1);
        pass(-20); // No real clock goes back. It hides an expired value behind a fresh one.
        cache.put("hidden", 2);
        pass(20);
        cache.put("new", 3);

        pass(-20);
        assertThat(cache.get("hidden")).isEqualTo(2);
    }

    @Test
    void aPutRemovesTheValuesThatWereNotUsed() {
        IdleCache<String, Integer> cache = new IdleCache<>(Duration.ofMillis(10), now::get);
        cache.put("used", 1);
        cache.put("unused", 2);
        pass(6);
        cache.get("used");
        pass(6);
        cache.put("new", 3);

        pass(-12); // Now only a value that the put has removed is missing.
        assertThat(cache.get("unused")).isNull();
        assertThat(cache.get("used")).isEqualTo(1);
    }

    @Test
    void aCopyIsIndependentAndExpiresAtTheSameTime() {
        IdleCache<String, Integer> cache = new IdleCache<>(Duration.ofMillis(10), now::get);
        cache.put("a", 1);
        cache.put("b", 2);
        pass(6);
        IdleCache<String, Integer> copy = cache.copy();
        cache.put("a", 3);

        assertThat(copy.get("a")).isEqualTo(1);
        pass(6);
        assertThat(copy.get("b")).isNull();
    }

    /** The largest value of {@code metadata.max.idle.ms}. */
    @Test
    void withTheLongestTimeAValueIsKeptForever() {
        IdleCache<String, Integer> cache = new IdleCache<>(Duration.ofMillis(Long.MAX_VALUE), now::get);
        cache.put("a", 1);
        pass(TimeUnit.DAYS.toMillis(36_500));
        assertThat(cache.get("a")).isEqualTo(1);
    }

    private void pass(long millis) {
        now.addAndGet(TimeUnit.MILLISECONDS.toNanos(millis));
    }
}
