package io.github.kafkatxn.soak;

import static io.github.kafkatxn.soak.OrderHalf.ACCOUNTS;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.soak.OutputCheck.Harm;
import java.util.OptionalInt;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("exhaustive") // Only that level builds this module.
class OutputCheckTest {
    private static final int PATIENCE = 3;

    private final OutputCheck loop = new OutputCheck(new ProgramCopy(SoakProgram.LOOP, 0));
    private final OutputCheck pool = new OutputCheck(new ProgramCopy(SoakProgram.POOL, 0));

    @Test
    void completeOutputsHaveNoHarm() {
        read(loop, 0, 20, _ -> true);

        assertThat(loop.harms()).isEmpty();
        assertThat(loop.isDoneWith(20 - ACCOUNTS)).isTrue();
        assertThat(loop.isDoneWith(21 - ACCOUNTS)).isFalse();
    }

    @Test
    void aMissingRecordIsLostOnlyWhenItsKeyHasALaterOne() {
        read(loop, 0, 3 + ACCOUNTS, half -> !half.equals(new OrderHalf(3, false)));
        assertThat(loop.harms()).isEmpty();

        read(loop, 3 + ACCOUNTS, 4 + ACCOUNTS, _ -> true);
        assertThat(loop.harms()).containsExactly("lost [3]");
    }

    @Test
    void aRepeatedRecordIsDoubled() {
        read(loop, 0, 20, _ -> true);
        read(loop, 3, 4, OrderHalf::debit);

        assertThat(loop.harms()).containsExactly("doubled [3]");
    }

    @Test
    void onlyAPoolMayReorderAKey() {
        for (OutputCheck check : new OutputCheck[] {loop, pool}) {
            read(check, 0, 20, half -> half.order() != 3);
            read(check, 3, 4, _ -> true);
        }

        assertThat(loop.harms()).containsExactly("reordered [3]");
        assertThat(pool.harms()).isEmpty();
    }

    @Test
    void aRequestIsLostOnlyIfItWasAcknowledgedBeforeALaterOneBegan() {
        read(pool, 0, 20, half -> half.order() != 3 && half.order() != 4);
        pool.committed(3, 20);
        assertThat(pool.harms()).isEmpty();

        read(pool, 20, 20 + ACCOUNTS, _ -> true);
        assertThat(pool.harms()).containsExactly("lost [3]");
    }

    @Test
    void halfOfARequestIsALossEvenWithoutAnAcknowledgement() {
        read(pool, 0, 20, half -> !half.equals(new OrderHalf(3, true)));

        assertThat(pool.harms()).containsExactly("lost [3]");
    }

    @Test
    void oneKeyThatStandsStillIsAStallEvenIfItMovesLater() {
        read(loop, 0, ACCOUNTS, _ -> true);
        for (int second = 1; second <= 1 + PATIENCE; second++) {
            read(
                    loop,
                    second * ACCOUNTS,
                    (second + 1) * ACCOUNTS,
                    half -> !half.key().equals("debit-0"));
            loop.waitedOneSecond(PATIENCE);
        }
        read(loop, ACCOUNTS, ACCOUNTS + 1, OrderHalf::debit);
        loop.waitedOneSecond(PATIENCE);

        assertThat(loop.harms()).containsExactly("stalled after order 6");
        assertThat(loop.isDoneWith(1_000)).isTrue();
    }

    @Test
    void slowProgressIsNoStall() {
        for (int order = ACCOUNTS; order < 20; order++) {
            read(loop, order == ACCOUNTS ? 0 : order, order + 1, _ -> true);
            IntStream.range(0, PATIENCE).forEach(_ -> loop.waitedOneSecond(PATIENCE));
        }

        assertThat(loop.harms()).isEmpty();
    }

    @Test
    void anOrderIsCommittedOnlyWithBothOutputs() {
        read(pool, 0, 20, half -> half.order() != 6 && !half.equals(new OrderHalf(7, true)));

        assertThat(pool.committedOrders(5, 10)).isEqualTo(3);
    }

    @Test
    void aLossAndAGapCountOnlyInTheirEvent() {
        read(loop, 0, 20, half -> half.order() != 3);
        loop.read(new OrderHalf(20, true), 21, 5_000);
        CopyResult first = endEvent(20);
        CopyResult second = endEvent(20);

        assertThat(first.harms()).containsExactly(Harm.LOST);
        assertThat(first.longestGapMillis()).isEqualTo(5_000);
        assertThat(second.harms()).isEmpty();
        assertThat(second.longestGapMillis()).isZero();
        assertThat(loop.harms()).containsExactly("lost [3]");
    }

    @Test
    void aStallCountsAgainOnlyAfterTheCopyHasCaughtUp() {
        read(loop, 0, 20, _ -> true);
        standStill();
        assertThat(endEvent(30).harms()).containsExactly(Harm.STALLED);

        standStill();
        CopyResult stillStalled = endEvent(40);
        assertThat(stillStalled.harms()).isEmpty();
        assertThat(stillStalled.orders()).isEmpty();

        read(loop, 20, 50 + ACCOUNTS, _ -> true);
        assertThat(endEvent(50).harms()).isEmpty();
        assertThat(endEvent(50).orders()).isPresent();

        standStill();
        assertThat(endEvent(60).harms()).containsExactly(Harm.STALLED);
    }

    private void standStill() {
        IntStream.rangeClosed(0, PATIENCE).forEach(_ -> loop.waitedOneSecond(PATIENCE));
    }

    private CopyResult endEvent(int nextOrder) {
        return loop.endEvent(loop.committedOrders(0, nextOrder), nextOrder, OptionalInt.empty());
    }

    /** Each output arrives before the next order exists. */
    static void read(OutputCheck check, int from, int to, Predicate<OrderHalf> committed) {
        IntStream.range(from, to)
                .mapToObj(OrderHalf::of)
                .forEach(halves ->
                        halves.stream().filter(committed).forEach(half -> check.read(half, half.order() + 1, 0)));
    }
}
