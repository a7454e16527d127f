package io.github.kafkatxn.deadletter.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.deadletter.internal.LetterState.Entry;
import io.github.kafkatxn.deadletter.internal.LetterState.Status;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;

class LetterStateTest {
    private static final String TOPIC = "A".repeat(22);
    private static final String GROUP = "pay/eu";

    private final LetterState state = new LetterState(GROUP, TOPIC, Map.of());

    @Test
    void aMillionOffsetsSurviveCompactionInLittleSpace() {
        long seed = System.nanoTime();
        Random random = new Random(seed);
        Status[] expected = new Status[1_010_000];
        Arrays.fill(expected, Status.OPEN);
        Map<String, Entry> compacted = new HashMap<>();
        for (int first = 0; first < 1_000_000; first += 1_000) {
            List<LetterId> ids = LongStream.range(first, first + 1_000)
                    .filter(offset -> random.nextBoolean())
                    .mapToObj(offset -> new LetterId(2, offset, TOPIC))
                    .toList();
            boolean replayed = random.nextBoolean();
            ids.forEach(id -> expected[(int) id.offset()] = replayed ? Status.REPLAYED : Status.DISCARDED);
            for (Entry entry : state.marking(ids, replayed)) {
                state.apply(entry);
                compacted.put(entry.key(), entry);
            }
        }

        LetterState read = new LetterState(GROUP, TOPIC, Map.of());
        compacted.values().forEach(read::apply);

        assertThat(LongStream.range(0, 1_010_000)
                        .filter(offset -> read.status(2, offset) != expected[(int) offset])
                        .findFirst())
                .as("an offset with a wrong status, seed %d", seed)
                .isEmpty();
        assertThat(compacted.values().stream()
                        .mapToInt(entry -> entry.key().length() + entry.value().length())
                        .sum())
                .as("seed %d", seed)
                .isLessThan(360_000);
    }

    @Test
    void entriesThatAreNotAppliedLeaveNoTrace() {
        state.apply(marking(1));
        marking(2);
        state.apply(marking(3));

        assertThat(LongStream.of(1, 2, 3).mapToObj(offset -> state.status(0, offset)))
                .containsExactly(Status.REPLAYED, Status.OPEN, Status.REPLAYED);
    }

    @Test
    void entriesOfOtherGroupsAndTopicsDoNotCount() {
        for (LetterState other :
                List.of(new LetterState("pay", TOPIC, Map.of()), new LetterState(GROUP, "B".repeat(22), Map.of()))) {
            assertThat(other.apply(marking(1))).isNull();
            assertThat(other.status(0, 1)).isEqualTo(Status.OPEN);
        }
    }

    @ParameterizedTest
    @NullSource
    @ValueSource(strings = {"", "replayed=Ag;discarded=", "replayed=A;discarded=;"})
    void aDamagedEntryMakesItsOffsetsUnknown(String value) {
        Entry valid = marking(1);
        state.apply(valid);
        state.apply(new Entry(valid.key(), value));

        assertThat(state.status(0, 2)).isEqualTo(Status.UNKNOWN);
        assertThat(state.status(0, LetterState.BLOCK)).isEqualTo(Status.OPEN);
        assertThat(state.repairing()).containsExactly(valid);
    }

    @Test
    void aLaterFormatIsRefused() {
        Entry later = new Entry("v2/" + TOPIC + "/anything/" + GROUP, "");

        assertThatThrownBy(() -> state.apply(later)).hasMessageContaining("a later version");
    }

    @Test
    void anEntryIsPrunedOnceAndOnlyAfterItsLastOffset() {
        LetterState partly = new LetterState(GROUP, TOPIC, Map.of(0, LetterState.BLOCK - 1L));
        LetterState fully = new LetterState(GROUP, TOPIC, Map.of(0, (long) LetterState.BLOCK));
        partly.apply(marking(1));
        fully.apply(marking(1));

        assertThat(partly.pruning()).isEmpty();
        assertThat(fully.pruning()).containsExactly(new Entry(marking(1).key(), null));
        fully.pruning().forEach(fully::apply);
        assertThat(fully.pruning()).isEmpty();
    }

    @Test
    void anOlderImportDoesNotUndoANewerOne() {
        List<Entry> older = state.importing(Map.of(0, 3L), 100);
        state.importing(Map.of(0, 5L), 200).forEach(state::apply);
        older.forEach(state::apply);

        assertThat(state.status(0, 4)).isEqualTo(Status.REPLAYED);
        assertThat(state.status(0, 5)).isEqualTo(Status.OPEN);
        assertThat(state.importing(Map.of(0, 5L), 300)).isEmpty();
    }

    private Entry marking(long offset) {
        return state.marking(List.of(new LetterId(0, offset, TOPIC)), true).get(0);
    }
}
