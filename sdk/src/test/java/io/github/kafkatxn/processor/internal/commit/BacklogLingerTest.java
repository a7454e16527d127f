package io.github.kafkatxn.processor.internal.commit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class BacklogLingerTest {
    private final List<Integer> changes = new ArrayList<>();

    @Test
    void theLingerIsLongOnlyDuringABacklog() {
        BacklogLinger linger = new BacklogLinger(true);
        linger.use(changes::add);

        List.of(false, true, true, false, false).forEach(linger::set);

        assertThat(changes).containsExactly(50, 5);
    }

    @Test
    void aNewClientGetsTheLongLingerToo() {
        BacklogLinger linger = new BacklogLinger(true);
        linger.use(millis -> {});
        linger.set(true);

        linger.use(changes::add);
        linger.set(true);

        assertThat(changes).containsExactly(50);
    }

    @Test
    void aGivenLingerIsKept() {
        BacklogLinger linger = new BacklogLinger(false);
        linger.use(changes::add);

        List.of(true, false).forEach(linger::set);

        assertThat(changes).isEmpty();
    }
}
