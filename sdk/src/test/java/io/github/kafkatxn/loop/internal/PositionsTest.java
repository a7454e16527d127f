package io.github.kafkatxn.loop.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.internal.commit.OffsetRenewal;
import io.github.kafkatxn.internal.group.OffsetReset;
import io.github.kafkatxn.internal.group.PartitionStart;
import io.github.kafkatxn.internal.group.PartitionStart.Reason;
import io.github.kafkatxn.loop.LoopListener;
import io.github.kafkatxn.loop.internal.PartitionPosition.Stage;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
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
    private static final SuspectRecords.Cause TIMEOUT =
            new SuspectRecords.Cause(new IllegalStateException(new SocketTimeoutException()));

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

    @Test
    void theRecordsOfASlowTransactionGetSmallerOnesAlsoAfterARebalanceAndOthersDoNot() {
        begin();
        poll(B, 0, 8);
        take();
        rejoinAfterSlowTransaction();

        poll(A, 0, 3);
        poll(B, 0, 12);

        assertThat(commitAll())
                .containsExactly("0@0 0@1 0@2", "1@0 1@1", "1@2 1@3", "1@4 1@5", "1@6 1@7", "1@8 1@9 1@10 1@11");
    }

    @Test
    void thePartitionsOfASlowTransactionShareTheSmallerOnes() {
        begin();
        poll(A, 0, 3);
        poll(B, 0, 5);
        take();
        rejoinAfterSlowTransaction();

        poll(A, 0, 3);
        poll(B, 0, 5);

        assertThat(commitAll()).containsExactly("0@0 0@1", "0@2 1@0", "1@1 1@2", "1@3 1@4");
    }

    @Test
    void aRecordThatWasSlowAloneHasNoOtherRecordsBehindIt() {
        begin();
        poll(A, 0, 1);
        take();
        rejoinAfterSlowTransaction();

        poll(A, 0, 1);
        poll(B, 0, 2);

        assertThat(commitAll()).containsExactly("0@0", "1@0 1@1");
    }

    @Test
    void aSlowRecordDoesNotJoinTheTransactionOfAnEarlierPoll() {
        begin();
        poll(B, 0, 1);
        take();
        rejoinAfterSlowTransaction();
        poll(A, 0, 2);
        take();

        poll(B, 0, 1);

        assertThat(positions.offers().further(100)).isEmpty();
        positions.committed(positions.offsets(), now);
        assertThat(commitAll()).containsExactly("1@0");
    }

    /** For example, the topic was recreated. */
    @Test
    void recordsBeforeASlowTransactionKeepLargeOnes() {
        positions.in(Stage.FETCHING).forEach(position -> positions.fetched(position, 1_000));
        announce();
        poll(A, 1_000, 1_001);
        take();
        rejoinAfterSlowTransaction();

        poll(A, 0, 3);

        assertThat(commitAll()).containsExactly("0@0 0@1 0@2");
    }

    /** The consumer can report a missing offset again after the seek to the start. */
    @Test
    void aLateReportOfAMissingOffsetDropsNoWaitingRecord() {
        begin();
        poll(A, 0, 2);

        assertThat(positions.invalid(A, -1)).isEmpty();

        assertThat(take()).isEqualTo("0@0 0@1");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aPartitionThatFailsLaterOrAfterACommitDoesNotWaitForThePermitsOfOthers(boolean commits) {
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
    void aDeserializerThatSucceedsAfterAGapEndsTheWaitForPermits() {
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

    /** A commit of a lower position would repeat records. */
    @ParameterizedTest
    @CsvSource({"1, false", "2, false", "3, true"})
    void onlyAnEmptyPollThatPassesMarkersNeedsACommit(long position, boolean commits) {
        begin();
        poll(A, 0, 2);
        commitAll();
        var next = Map.of(A, new OffsetAndMetadata(position));

        positions.polled(new ConsumerRecords<>(Map.of(), next), List::size, now);

        assertThat(positions.unstored(now + MINUTE)).isEqualTo(commits ? next : Map.of());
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
    void failedRecordsComeInHalvesAndAlternateWithOthers(boolean ofCode) {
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
    void partitionsThatMustFetchTheirFailedRecordNeedPermitsUntilOneSucceeds() {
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
    void inALongOutageOnePartitionHasItsPermitEachSecond(int count) {
        var all = failTogether(count);

        assertThat(failWithEachPermit(10)).hasSizeLessThan(20);

        assertThat(failWithEachPermit(count)).containsExactlyInAnyOrderElementsOf(all);
    }

    /** Eight partitions fail, and the loop has time for other partitions whenever it makes no attempt. */
    @ParameterizedTest
    @CsvSource({"1000, 0", "1000, 500", "1000, 1500", "3000, 0", "5000, 500"})
    void slowFailuresLeaveHalfOfTheTimeToHealthyPartitions(long attemptMillis, long fetchMillis) {
        failTogether(8);

        List<TopicPartition> attempts = new ArrayList<>();
        for (int offset = 0; offset < 12; offset++) {
            commitHealthyRecord(offset);
            attempts.addAll(failWithEachPermit(20, fetchMillis, attemptMillis));
        }

        assertThat(attempts.size() * attemptMillis).isBetween(60_000L, 150_000L);
    }

    @Test
    void withoutHealthyTrafficEachOf24SlowPartitionsHasAPermitWithin30Seconds() {
        var all = failTogether(24);
        commitHealthyRecord(0);
        failWithEachPermit(40, 0, 1000);

        assertThat(failWithEachPermit(30, 0, 1000)).containsAll(all);
    }

    @Test
    void aPermitFollowsFiveSecondsAfterACallThatHasTimedOutAfterTwenty() {
        failTogether(1);
        now += MINUTE;
        commitHealthyRecord(0);
        assertThat(isRead(A)).isTrue();
        now += 20_000 * MILLI;
        positions.suspectNext(A, TIMEOUT, now);

        now += 5_000 * MILLI - 1;
        assertThat(isRead(A)).isFalse();
        now++;
        assertThat(isRead(A)).isTrue();
    }

    @Test
    void eachOf24PartitionsHasAPermitWithin30SecondsThoughItsFetchTakesTime() {
        var all = failTogether(24);
        failWithEachPermit(10);

        assertThat(failWithEachPermit(30, 500, 50)).containsAll(all);
    }

    @Test
    void theFirstSlowFailureOfAnOutageIsRepeatedWithoutARest() {
        begin();
        isRead(A);
        now += 20_000 * MILLI;
        positions.suspectNext(A, TIMEOUT, now);
        isRead(A);
        commitHealthyRecord(0);

        now += 10 * MILLI;

        assertThat(isRead(A)).isTrue();
    }

    @Test
    void slowFailuresOfARecordInMemoryDoNotPutOffThePermitsOfOthers() {
        failTogether(2);
        now += MINUTE;
        assertThat(List.of(isRead(A), isRead(B))).containsExactly(true, false);
        commitHealthyRecord(0);
        poll(A, 0, 1);

        now += 20_000 * MILLI;
        failFirst();

        assertThat(isRead(B)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(longs = {2, 3, 4, 100})
    void recordsInMemoryOutlastTheirRetentionInAnOutage(long logStart) {
        begin();
        poll(A, 0, 4);
        failFirst(TIMEOUT);

        positions.logStartsAt(A, logStart);

        now += MINUTE;
        assertThat(commitAll()).containsExactly("0@0", "0@1 0@2 0@3");
    }

    @ParameterizedTest
    @CsvSource({"10, by_duration:PT10S, earliest", "3, by_duration:PT10S, by_duration:PT10S", "10, none, none"})
    void aDurationDoesNotSkipWhatHasArrivedInTheOutage(long logStart, String configured, String applied) {
        begin();
        poll(A, 0, 4);
        failFirst(TIMEOUT);
        positions.logStartsAt(A, logStart);
        now += MINUTE;
        commitAll();

        assertThat(positions.resetPolicy(A, 4, new OffsetReset(configured)).policy)
                .isEqualTo(applied);
    }

    @Test
    void theLastExpiredRecordDoesNotCountAsTheCutOfAnOperator() {
        begin();
        poll(A, 0, 3);
        failFirst(TIMEOUT);
        positions.logStartsAt(A, 2);
        now += MINUTE;
        assertThat(take()).isEqualTo("0@0");
        positions.committed(positions.offsets(), now);
        failFirst(TIMEOUT);

        positions.logStartsAt(A, 2);

        now += MINUTE;
        assertThat(commitAll()).containsExactly("0@1", "0@2");
    }

    /** The offsets 1 and 2 are markers. */
    @ParameterizedTest
    @CsvSource({"1, 1", "2, 1", "2, 3"})
    void anOperatorCanDeleteARecordThatAlwaysTimesOut(int inMemory, long logStart) {
        begin();
        poll(A, List.of(0, 3), inMemory);
        failFirst(TIMEOUT);

        positions.logStartsAt(A, logStart);

        assertReturnsToOffsetZero();
    }

    @Test
    void anOperatorCanDeleteSeveralRecordsThatFailWithoutAnOutage() {
        begin();
        poll(A, 0, 4);
        failFirst(BUG);

        positions.logStartsAt(A, 3);

        assertReturnsToOffsetZero();
    }

    @Test
    void anExpiredRecordThatIsNotInMemoryDoesNotWaitForItsPermit() {
        begin();
        positions.suspectNext(A, TIMEOUT, now);

        positions.logStartsAt(A, 3);

        assertReturnsToOffsetZero();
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

    /** The code throws before the loop sends offsets, so each of its bad records would cost one more transaction. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void onlyAnAbortWithOffsetsMakesTheLastCommitDue(boolean withOffsets) {
        begin();
        poll(A, 0, 1);
        take();
        var committed = positions.offsets();
        positions.sendsOffsets();
        positions.committed(committed, now);
        poll(B, 0, 1);
        take();
        if (withOffsets) {
            positions.sendsOffsets();
        }

        positions.failed(Map.of());

        assertThat(positions.renewals(asked -> Map.of(), now)).isEqualTo(withOffsets ? committed : Map.of());
    }

    /** If the brokers have skipped the marker of the abort, the renewal would otherwise commit the aborted offset. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRenewalReplacesAnAbortedOffsetUnlessACommitHas(boolean repeated) {
        begin();
        poll(A, 0, 1);
        take();
        positions.sendsOffsets();
        positions.committed(positions.offsets(), now);
        poll(B, 0, 3);
        take();
        positions.sendsOffsets();
        positions.failed(Map.of());
        if (repeated) {
            now += MINUTE / 2;
            take();
            positions.committed(positions.offsets(), now);
        }
        Map<TopicPartition, Long> written = new HashMap<>();

        positions.storePositions(storeIn(written), () -> now);

        assertThat(written).isEqualTo(repeated ? Map.of(A, 1L) : Map.of(A, 1L, B, 0L));
    }

    private static OffsetStore storeIn(Map<TopicPartition, Long> written) {
        return new OffsetStore() {
            @Override
            public Map<TopicPartition, OffsetAndMetadata> marked(Map<TopicPartition, OffsetAndMetadata> offsets) {
                return offsets;
            }

            @Override
            public boolean mayRenew() {
                return true;
            }

            @Override
            public Map<TopicPartition, OffsetAndMetadata> stableOffsets(List<TopicPartition> partitions) {
                return Map.of();
            }

            @Override
            public void commit(Map<TopicPartition, OffsetAndMetadata> offsets) {
                offsets.forEach((partition, offset) -> written.put(partition, offset.offset()));
            }
        };
    }

    @Test
    void theListenerHearsOfARevocationBeforeTheRebalanceEnds() {
        begin();

        positions.revoked(List.of(A));

        assertThat(events).endsWith("in-0 revoked");
    }

    private void assertReturnsToOffsetZero() {
        assertThat(positions.blocked()).isEmpty();
        assertThat(isRead(A)).isTrue();
        assertThat(consumer.position(A)).isZero();
    }

    private List<TopicPartition> failTogether(int count) {
        var all = IntStream.range(0, count)
                .mapToObj(n -> new TopicPartition("in", n))
                .toList();
        consumer.assign(Stream.concat(Stream.of(A, B), all.stream()).toList());
        positions.assigned(consumer, all, topic -> false, now);
        begin();
        all.forEach(partition -> positions.suspectNext(partition, BUG, now));
        return all;
    }

    private void commitHealthyRecord(int offset) {
        var healthy = new TopicPartition("in", 1000);
        if (offset == 0) {
            consumer.assign(Stream.concat(consumer.assignment().stream(), Stream.of(healthy))
                    .toList());
            positions.assigned(consumer, List.of(healthy), topic -> false, now);
            begin();
        }
        isRead(healthy);
        now += MILLI;
        poll(healthy, offset, offset + 1);
        assertThat(take()).isEqualTo("1000@" + offset);
        positions.committed(positions.offsets(), now);
    }

    /** Makes one attempt after each poll, as a loop does. The record arrives some time after its permit. */
    private List<TopicPartition> failWithEachPermit(int seconds, long fetchMillis, long attemptMillis) {
        List<TopicPartition> attempts = new ArrayList<>();
        Map<TopicPartition, Long> arrivals = new LinkedHashMap<>();
        long end = now + seconds * 1_000L * MILLI;
        while (now < end) {
            positions.prepare(consumer, false, now);
            for (var position : positions.where(each -> !each.isPaused() && each.suspicion() != null)) {
                arrivals.putIfAbsent(position.partition, now + fetchMillis * MILLI);
            }
            var arrived = arrivals.keySet().stream()
                    .filter(partition -> arrivals.get(partition) <= now)
                    .findFirst();
            now += (arrived.isPresent() ? attemptMillis : 50) * MILLI;
            arrived.ifPresent(partition -> {
                arrivals.remove(partition);
                attempts.add(partition);
                positions.suspectNext(partition, TIMEOUT, now);
            });
        }
        return attempts;
    }

    private List<TopicPartition> failWithEachPermit(int seconds) {
        List<TopicPartition> permits = new ArrayList<>();
        for (int step = 0; step < 4 * seconds; step++, now += 250 * MILLI) {
            positions.prepare(consumer, false, now);
            for (var position : positions.where(each -> !each.isPaused())) {
                permits.add(position.partition);
                positions.suspectNext(position.partition, BUG, now);
            }
        }
        return permits;
    }

    private void rejoinAfterSlowTransaction() {
        positions.offers().wasTooSlow();
        positions.failed(Map.of());
        positions.revokedAll();
        assign();
        begin();
    }

    private void failFirst() {
        failFirst(BUG);
    }

    private void failFirst(SuspectRecords.Cause cause) {
        positions.suspect(positions.offerFirst(1, now).get(0), cause, now);
    }

    /** {@return the records of each transaction} */
    private List<String> commitAll() {
        List<String> transactions = new ArrayList<>();
        for (String records = take(); !records.isEmpty(); records = take()) {
            transactions.add(records);
            positions.committed(positions.offsets(), now);
        }
        return transactions;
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
        poll(partition, IntStream.range(from, to).boxed().toList(), complete);
    }

    private void poll(TopicPartition partition, List<Integer> offsets, int complete) {
        int to = offsets.get(offsets.size() - 1) + 1;
        var records = offsets.stream()
                .map(offset -> new ConsumerRecord<>("in", partition.partition(), offset, "", ""))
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
