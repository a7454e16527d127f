package io.github.kafkatxn.loop.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.internal.group.OffsetRenewal;
import io.github.kafkatxn.internal.group.OffsetReset;
import io.github.kafkatxn.internal.group.PartitionStart;
import io.github.kafkatxn.internal.group.PartitionStart.Reason;
import io.github.kafkatxn.loop.LoopListener;
import io.github.kafkatxn.loop.internal.PartitionPosition.Stage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The decisions that {@link LoopSimulationTest} cannot judge by the committed outputs alone. */
class PositionsTest {
    private static final long MILLI = 1_000_000;
    private static final long MINUTE = 60_000 * MILLI;
    private static final TopicPartition A = new TopicPartition("in", 0);
    private static final TopicPartition B = new TopicPartition("in", 1);
    private static final SuspectRecords.Cause BUG = new SuspectRecords.Cause(new ArithmeticException());

    private final List<String> events = new ArrayList<>();
    private final MockConsumer<String, String> consumer = new MockConsumer<>("none");
    private final LoopListener listener = new LoopListener() {
        @Override
        public void onAssigned(TopicPartition partition, long offset) {
            events.add(partition + " at " + offset);
        }

        @Override
        public void onRevoked(TopicPartition partition) {
            events.add(partition + " revoked");
        }

        @Override
        public void onCommitted(Map<TopicPartition, Long> offsets) {
            events.add(offsets.toString());
        }
    };
    private final ListenerCalls calls = new ListenerCalls(List.of(listener), failure -> events.add(failure.toString()));
    private final Positions<String, String> positions = new Positions<>(
            calls,
            OffsetRenewal.Schedule.DEFAULT,
            new ByteBudget(() -> this.heap, 1 << 20),
            Positions.Repeat.FROM_MEMORY);
    private long now;
    private long heap = 1 << 30;

    @BeforeEach
    void assign() {
        consumer.assign(List.of(A, B));
        positions.assigned(consumer, List.of(A, B), topic -> false, now);
    }

    @ParameterizedTest
    @CsvSource({"latest, NO_OFFSET, true", "earliest, OUT_OF_RANGE, true", "earliest, NO_OFFSET, false"})
    void aStartThatARestartWouldNotRepeatIsCommittedBeforeTheFirstRecord(String reset, Reason reason, boolean commits) {
        positions.startAt(
                positions.invalid(A, -1).orElseThrow(),
                new PartitionStart(A, reason, -1, 0, 7),
                new OffsetReset(reset),
                now);

        assertThat(isRead(A)).isEqualTo(!commits);
        assertThat(positions.unstored(now)).isEqualTo(commits ? Map.of(A, new OffsetAndMetadata(7)) : Map.of());
        positions.stored(positions.unstored(now), now);
        assertThat(isRead(A)).isTrue();
        assertThat(consumer.position(A)).isEqualTo(7);
        assertThat(events).containsExactly("in-0 at 7");
    }

    @Test
    void anInvalidPositionAfterWaitingRecordsDoesNotSkipThem() {
        begin();
        poll(A, 0, 4);

        assertThat(positions.invalid(A, 4)).isEmpty();

        assertThat(isRead(A)).isTrue();
        assertThat(consumer.position(A)).isZero();
        assertThat(positions.invalid(A, -1)).isEmpty();
        assertThat(positions.invalid(A, 0)).isPresent();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aPartitionThatFailsLaterOrAfterACommitDoesNotWaitForTheTurnsOfOthers(boolean commits) {
        heap = 0;
        begin();
        for (int attempt = 0; attempt < 12; attempt++) {
            positions.suspectNext(A, BUG, now);
            now += commits ? 0 : MINUTE;
            isRead(A);
        }
        now++;
        if (commits) {
            poll(B, 0, 1);
            take();
            positions.committed(positions.offsets(), now);
        }
        positions.suspectNext(B, BUG, now);
        isRead(B);

        now += commits ? MINUTE : 10 * MILLI;

        assertThat(List.of(isRead(A), isRead(B))).containsExactly(true, true);
    }

    @Test
    void aDeserializerThatSucceedsAfterAGapEndsTheTurns() {
        begin();
        positions.suspectNext(A, BUG, now++);
        positions.suspectNext(B, BUG, now);
        now += MINUTE;
        assertThat(List.of(isRead(A), isRead(B))).containsExactly(true, false);

        poll(A, 2, 3);
        take();
        positions.committed(positions.offsets(), now);

        assertThat(isRead(B)).isTrue();
    }

    @Test
    void aLostPartitionCannotBeReadAgain() {
        var position = positions.in(Stage.FETCHING).get(0);
        positions.revokedAll();

        assertThatThrownBy(() -> positions.fetched(position, 0)).hasMessage("in-0 cannot move from LOST to READING");
    }

    @Test
    void theRecordsOfAHeldPartitionComeAgain() {
        poll(A, 5, 8);

        assertThat(take()).isEmpty();
        assertThat(isRead(A)).isFalse();
        assertThat(consumer.position(A)).isEqualTo(5);
    }

    @ParameterizedTest
    @CsvSource({"in, FETCHING_BY_ID", "other, IN_DOUBT"})
    void aDoubtOutlastsItsConsumerButNotItsTopic(String recreated, Stage stage) {
        begin();
        poll(A, 0, 2);
        take();
        positions.failed(positions.offsets());
        assertThat(positions.proof()).isPresent();

        positions.revokedAll();
        positions.forget(Set.of(recreated));
        positions.assigned(consumer, List.of(A), recreated::equals, now);

        assertThat(positions.all()).singleElement().matches(position -> position.is(stage));
        assertThat(isRead(A)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void failedRecordsComeInHalvesAndTakeTurnsWithOthers(boolean ofCode) {
        begin();
        poll(A, 0, 4);
        poll(B, 0, 2);
        List<String> offers = new ArrayList<>();

        for (int call = 0; call < 8; call++, now++) {
            if (call == 3) {
                poll(B, 2, 3);
            }
            offers.add(take());
            if (offers.get(call).contains("0@2")) {
                if (ofCode) {
                    positions.offers().suspect(BUG, now);
                } else {
                    positions.suspectTransaction(BUG, now);
                }
                positions.failed(Map.of());
            } else {
                positions.committed(positions.offsets(), now);
            }
        }

        assertThat(offers)
                .containsExactlyElementsOf(
                        ofCode
                                ? List.of(
                                        "0@0 0@1 0@2 0@3 1@0 1@1",
                                        "0@0 0@1 0@2",
                                        "1@0 1@1",
                                        "1@2",
                                        "0@0 0@1",
                                        "0@2",
                                        "",
                                        "")
                                : List.of(
                                        "0@0 0@1 0@2 0@3 1@0 1@1",
                                        "0@0 0@1 0@2 0@3",
                                        "1@0 1@1",
                                        "1@2",
                                        "0@0 0@1",
                                        "0@2 0@3",
                                        "0@2",
                                        ""));
        assertThat(events).endsWith("{in-1=2}", "{in-1=3}", "{in-0=2}");
    }

    /** With 8 complete records, the limit of the poll has dropped two before the budget drops more. */
    @ParameterizedTest
    @ValueSource(ints = {10, 8})
    void overTheBudgetAPartitionKeepsItsFirstRecordAndCommitsNoDroppedOne(int complete) {
        heap = 10_000;
        begin();
        poll(A, 0, 10, complete);
        failFirst();
        now += MINUTE;

        assertThat(isRead(A)).isFalse();
        assertThat(take()).isEqualTo("0@0");
        assertThat(positions.offsets()).isEqualTo(Map.of(A, new OffsetAndMetadata(1)));
        positions.committed(positions.offsets(), now);
        assertThat(isRead(A)).isTrue();
        assertThat(consumer.position(A)).isOne();
    }

    @Test
    void partitionsThatMustFetchTheirFailedRecordTakeTurnsUntilOneSucceeds() {
        heap = 0;
        begin();
        poll(A, 0, 2);
        poll(B, 0, 2);
        failFirst();
        now++;
        failFirst();
        assertThat(positions.prepare(consumer, false, now))
                .as("fetches to free")
                .containsExactly(A);

        now += MINUTE;
        assertThat(List.of(isRead(A), isRead(B))).containsExactly(true, false);
        poll(A, 0, 2);
        failFirst();
        now += MINUTE;
        assertThat(List.of(isRead(A), isRead(B))).containsExactly(false, true);
        poll(B, 0, 2);
        assertThat(take()).isEqualTo("1@0");
        positions.committed(positions.offsets(), now);
        assertThat(take()).isEqualTo("1@1");
        positions.committed(positions.offsets(), now);

        assertThat(List.of(isRead(A), isRead(B))).containsExactly(true, true);
    }

    @ParameterizedTest
    @CsvSource({"1, 0, 10", "3, 0, 40", "30, 0, 5000", "1, 60000, 60000"})
    void aFailedRecordDoesNotStartBeforeItsDelayHasPassed(int failures, long askedMillis, long millis) {
        begin();
        poll(A, 0, 2);
        var record = positions.offerFirst(1, now).get(0);
        for (int failure = 0; failure < failures; failure++) {
            positions.suspect(
                    record, new SuspectRecords.Cause(BUG.failure(), Duration.ofMillis(askedMillis), null), now);
        }

        now += millis * MILLI - 1;
        assertThat(take()).isEmpty();
        assertThat(List.of(isRead(A), isRead(B))).containsExactly(false, true);
        now++;
        assertThat(isRead(A)).as("a fetch for the attempt").isFalse();
        assertThat(take()).isEqualTo("0@0");
        assertThat(positions.offers().suspicion()).isPresent();
    }

    /** Each attempt costs a fetch, and is the only way to notice that its partition has recovered. */
    @ParameterizedTest
    @ValueSource(ints = {24, 299})
    void inALongOutageOnePartitionHasItsTurnEachSecond(int count) {
        var all = IntStream.range(0, count)
                .mapToObj(n -> new TopicPartition("in", n))
                .toList();
        consumer.assign(all);
        positions.assigned(consumer, all, topic -> false, now);
        begin();
        all.forEach(partition -> positions.suspectNext(partition, BUG, now));

        assertThat(failEachTurn(10)).hasSizeLessThan(20);

        assertThat(failEachTurn(count)).containsExactlyInAnyOrderElementsOf(all);
    }

    /** The offsets 0 and 1 are markers, and the record asks for a long delay. */
    @Test
    void onlyTheDeletionOfTheFailedRecordReturnsItsPartitionToTheCommittedPosition() {
        begin();
        poll(A, 2, 6);
        poll(B, 0, 1);
        positions.suspect(
                positions.offerFirst(1, now).get(0),
                new SuspectRecords.Cause(BUG.failure(), Duration.ofHours(1), null),
                now);

        positions.logStartsAt(A, 2);
        positions.logStartsAt(B, 1);
        assertThat(take()).isEqualTo("1@0");
        positions.committed(positions.offsets(), now);
        assertThat(isRead(A)).isFalse();

        positions.logStartsAt(A, 3);
        assertThat(isRead(A)).isTrue();
        assertThat(consumer.position(A)).isZero();
        assertThat(positions.unstored(now + MINUTE)).isEmpty();
    }

    @Test
    void theSuspicionOfACompactedRecordDoesNotPassToTheNextOne() {
        begin();
        positions.suspect(new ConsumerRecord<>("in", 0, 0, "", ""), BUG, now);

        poll(A, 1, 3);

        assertThat(take()).isEqualTo("0@1 0@2");
        assertThat(positions.offers().suspicion()).isEmpty();
    }

    @Test
    void anOffsetIsRepeatedAfterAMinuteAndThenHourlyButNotInDoubt() {
        begin();
        var stable = Map.of(A, new OffsetAndMetadata(0, "kept"), B, new OffsetAndMetadata(0));
        poll(B, 0, 1);
        take();
        positions.failed(positions.offsets());

        assertThat(positions.renewals(asked -> stable, MINUTE - 1)).isEmpty();
        var repeated = positions.renewals(asked -> stable, MINUTE);
        assertThat(repeated).isEqualTo(Map.of(A, stable.get(A)));
        assertThat(positions.renewals(asked -> stable, MINUTE)).isEmpty();
        positions.stored(repeated, MINUTE);
        assertThat(positions.renewals(asked -> stable, 61 * MINUTE - 1)).isEmpty();
        assertThat(positions.renewals(asked -> Map.of(), 61 * MINUTE)).isEqualTo(repeated);
    }

    @Test
    void theListenerHearsOfARevocationBeforeTheRebalanceEnds() {
        begin();

        positions.revoked(List.of(A));

        assertThat(events).endsWith("in-0 revoked");
    }

    private List<TopicPartition> failEachTurn(int seconds) {
        List<TopicPartition> turns = new ArrayList<>();
        for (int step = 0; step < 4 * seconds; step++, now += 250 * MILLI) {
            positions.prepare(consumer, false, now);
            for (var position : positions.where(each -> !each.isPaused())) {
                turns.add(position.partition);
                positions.suspectNext(position.partition, BUG, now);
            }
        }
        return turns;
    }

    private void failFirst() {
        positions.suspect(positions.offerFirst(1, now).get(0), BUG, now);
    }

    private void begin() {
        positions.in(Stage.FETCHING).forEach(position -> positions.fetched(position, 0));
        announce();
    }

    private void announce() {
        while (calls.hasArrivals()) {
            calls.announceNext();
        }
    }

    private void poll(TopicPartition partition, int from, int to) {
        poll(partition, from, to, to - from);
    }

    private void poll(TopicPartition partition, int from, int to, int complete) {
        var records = IntStream.range(from, to)
                .mapToObj(offset -> new ConsumerRecord<>("in", partition.partition(), offset, "", ""))
                .toList();
        consumer.seek(partition, to);
        positions.polled(
                new ConsumerRecords<>(Map.of(partition, records), Map.of(partition, new OffsetAndMetadata(to))),
                polled -> complete,
                now);
    }

    private String take() {
        var records = positions.offerFirst(100, now);
        if (!records.isEmpty()) {
            positions.take(records.size());
        }
        return records.stream()
                .map(record -> record.partition() + "@" + record.offset())
                .collect(Collectors.joining(" "));
    }

    private boolean isRead(TopicPartition partition) {
        announce();
        positions.prepare(consumer, false, now);
        return !consumer.paused().contains(partition);
    }
}
