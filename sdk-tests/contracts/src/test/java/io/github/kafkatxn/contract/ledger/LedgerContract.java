package io.github.kafkatxn.contract.ledger;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.ShareFixture;
import io.github.kafkatxn.contract.support.TestLedger;
import io.github.kafkatxn.deadletter.LetterFilter;
import io.github.kafkatxn.processor.Guarantee;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.ProcessorListener;
import io.github.kafkatxn.processor.RecordTransform;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.ShareProcessor;
import io.github.kafkatxn.producer.TransactionListener;
import io.github.kafkatxn.producer.TransactionListener.Outcome;
import io.github.kafkatxn.producer.TransactionStats;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongPredicate;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** With a ledger, a share group commits the outputs of each record once, although the brokers lack KIP-1289. */
abstract class LedgerContract extends ShareFixture {
    private ProcessorEvents events;

    /** Each call of the transform, as value and delivery count. */
    private final List<String> transformed = new CopyOnWriteArrayList<>();

    @BeforeEach
    void forgetEvents() {
        events = new ProcessorEvents();
        transformed.clear();
    }

    @Override
    protected boolean usesLedger() {
        return true;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRecordThatIsCommittedButNotAcknowledgedIsDuplicatedOnlyWithoutALedger(boolean withLedger) {
        Topics topics = shareTopics(1);
        feed(topics, 0, 1);
        commitWithoutAcknowledgement(topics, withLedger ? settings(topics) : withoutLedger(topics));

        ShareProcessor next = start(topics, withLedger ? settings(topics) : withoutLedger(topics));
        awaitAcknowledged(next, topics);

        assertThat(probe().committedValues(topics.out())).containsOnly("0:0000").hasSize(withLedger ? 1 : 2);
        assertThat(transformed).hasSize(withLedger ? 0 : 1);
        assertThat(events.droppedRedeliveries()).isEqualTo(withLedger ? 1 : 0);
        assertThat(next.guarantee()).contains(withLedger ? Guarantee.EXACTLY_ONCE : Guarantee.AT_LEAST_ONCE);
    }

    @Test
    void aCommittedRecordThatArrivesAtMaxDeliveriesBecomesNoDeadLetter() {
        Topics topics = shareTopics(1);
        configure(topics, Map.of("share.delivery.count.limit", "10"));
        feed(topics, 0, 1);
        try (var rival = ledger(topics).beginClaim(0)) {
            ledger(topics).commitWithOutput(rival, "0:0000");
        }
        AtomicInteger deliveries = new AtomicInteger();
        while (deliveries.get() < 2) {
            consume(topics, record -> deliveries.set(record.deliveryCount().orElseThrow()), 1);
        }

        awaitAcknowledged(start(topics, settings(topics).maxDeliveries(2)), topics);

        assertEachOnceInAnyOrder(topics);
        assertThat(events.deadLetters()).isEmpty();
    }

    /** The rival has lost its lock, and claims the record while this member transforms it. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLateClaimAbortsTheTransactionAndItsOutcomeDecides(boolean rivalCommits) {
        Topics topics = shareTopics(1);
        feed(topics, 0, 1);
        CountDownLatch reached = new CountDownLatch(1);
        CountDownLatch claimed = new CountDownLatch(1);
        ShareProcessor processor =
                startShare(topics, observed(settings(topics)), topics.copyHeldAt("0:0000", reached, claimed));
        await(reached);
        try (var rival = ledger(topics).beginClaim(0)) {
            claimed.countDown();
            whileRunning(processor, () -> events.ends().contains(Outcome.ABORTED));
            assertThat(events.ends()).doesNotContain(Outcome.COMMITTED);
            if (rivalCommits) {
                ledger(topics).commitWithOutput(rival, "0:0000");
            } else {
                rival.abortTransaction();
            }
        }

        awaitAcknowledged(processor, topics);
        assertEachOnceInAnyOrder(topics);
        assertThat(events.droppedRedeliveries()).isEqualTo(rivalCommits ? 1 : 0);
        assertThat(events.ends()).as("no attempt while the rival is open").containsOnlyOnce(Outcome.ABORTED);
        assertThat(events.possibleDuplicates()).isEmpty();
        assertThat(events.recreated()).isEmpty();
    }

    @Test
    @Tag("exhaustive")
    void theOpenClaimOfACrashedMemberDelaysOnlyItsRecordAndCostsNoDelivery() throws InterruptedException {
        Topics topics = shareTopics(1);
        Duration lock = Duration.ofSeconds(5);
        configureGroup(topics, lock);
        feed(topics, 0, 3);
        try (var crashed = ledger(topics).beginClaim(1)) {
            ShareProcessor processor = start(topics, settings(topics).parallelism(3));
            whileRunning(processor, () -> events.processed() == 2);
            takeTime(lock.plusSeconds(1));
            crashed.abortTransaction();
            awaitAcknowledged(processor, topics);
        }

        assertEachOnceInAnyOrder(topics);
        assertThat(transformed).hasSize(3).endsWith("0:0001 delivery 1");
    }

    /** The claim delays a good record at its third delivery. It must still run before the one that crashes. */
    @Test
    @Tag("exhaustive")
    void theOpenClaimOfACrashedMemberMakesNoDeadLetterOfAGoodRecord() {
        Topics topics = shareTopics(1);
        configure(topics, Map.of("share.delivery.count.limit", "10"));
        feed(topics, 0, 4);
        awaitStop(startCrashing(topics, offset -> true));
        awaitStop(startCrashing(topics, offset -> true));
        try (var rival = ledger(topics).beginClaim(0)) {
            ledger(topics).commitWithOutput(rival, "0:0000");
        }
        try (var crashed = ledger(topics).beginClaim(1)) {
            ShareProcessor third = startCrashing(topics, offset -> offset == 2);
            // The lane has then settled all records but the one with the open claim.
            whileRunning(third, () -> events.droppedRedeliveries() == 1);
            crashed.abortTransaction();
            awaitStop(third);
        }
        awaitStop(startCrashing(topics, offset -> offset == 2));
        awaitAcknowledged(start(topics, settings(topics)), topics);

        assertThat(probe().committedValues(topics.deadLetters())).containsExactly("0:0002");
        assertEachOnceInAnyOrder(topics);
    }

    private ShareProcessor startCrashing(Topics topics, LongPredicate crashesAt) {
        return startShare(topics, observed(settings(topics)).parallelism(4), (record, outputs) -> {
            if (crashesAt.test(record.offset())) {
                throw new StackOverflowError();
            }
            topics.copy().transform(record, outputs);
        });
    }

    @Test
    void aStopWhileARecordWaitsForARivalReleasesIt() {
        Topics topics = shareTopics(1);
        feed(topics, 0, 2);
        try (var rival = ledger(topics).beginClaim(1)) {
            ShareProcessor stopped = start(topics, settings(topics).parallelism(2));
            whileRunning(stopped, () -> events.processed() == 1);
            stopped.close();
            assertThat(awaitStop(stopped).isRequested()).isTrue();
            rival.abortTransaction();
        }

        awaitAcknowledged(start(topics, settings(topics)), topics);
        assertEachOnceInAnyOrder(topics);
    }

    /** The claim of each aborted attempt is a rival of the next one. */
    @Test
    void anOutputThatTheBrokerRejectsBecomesOneDeadLetter() {
        Topics topics = shareTopics(1);
        probe().configure(ConfigResource.Type.TOPIC, topics.out(), Map.of("cleanup.policy", "compact"));
        feed(topics, 0, 20);

        ShareProcessor processor = startShare(
                topics,
                observed(settings(topics)).parallelism(4),
                (record, outputs) ->
                        outputs.send(topics.output(), record.offset() == 7 ? null : record.value(), record.value()));

        awaitAcknowledged(processor, topics);
        assertEachOnceInAnyOrder(topics);
        assertThat(probe().committedValues(topics.deadLetters())).containsExactly("0:0007");
    }

    @Test
    void aLaneContinuesWhenAnotherMemberHasTrimmedBeyondItsPosition() {
        Topics topics = shareTopics(1);
        feed(topics, 0, 1);
        ShareProcessor processor = start(topics, settings(topics));
        awaitAcknowledged(processor, topics);
        TestLedger ledger = ledger(topics);
        ledger.append(ledger.claim(topics.group(), 1, 0, 0));
        long cut = probe().logEnd(ledger.name());
        ledger.append(ledger.claim(topics.group(), 1, cut, 0));
        ledger.deleteBefore(cut);

        feed(topics, 0, 1);

        awaitAcknowledged(processor, topics);
        assertEachOnceInAnyOrder(topics);
        assertThat(events.ends()).containsOnly(Outcome.COMMITTED);
    }

    @Test
    @Tag("exhaustive")
    void aRunningGroupCanSwitchTheLedgerOnAndOffWithoutALoss() {
        Topics topics = shareTopics(2);
        configure(topics, Map.of("share.delivery.count.limit", "10"));
        ShareProcessor previous = start(topics, withoutLedger(topics));
        for (boolean withLedger : List.of(true, false, true)) {
            ShareProcessor next = start(topics, withLedger ? settings(topics) : withoutLedger(topics));
            feedAll(topics, 200);
            whileRunning(next, () -> next.guarantee().isPresent());
            feedAll(topics, 200);
            previous.close();
            feedAll(topics, 50);
            whileRunning(next, () -> events.processed() >= topics.fed().size());
            previous = next;
        }

        eventually("an output of each record")
                .untilAsserted(
                        () -> assertThat(probe().committedValues(topics.out())).containsAll(topics.fed()));
        assertThat(previous.stopReason()).isEmpty();
    }

    @Test
    @Tag("exhaustive")
    void manyLanesShareOneLedgerPartition() {
        Topics topics = shareTopics(1);
        ShareProcessor processor = start(topics, settings(topics).lanes(18).consumerProperty("max.poll.records", 5));
        whileRunning(processor, () -> events.started().size() == 18);

        feed(topics, 0, 300);
        whileRunning(processor, () -> events.processed() == 300);
        assertEachOnceInAnyOrder(topics);
    }

    @Test
    void aReplayTopicHasALedgerOfItsOwn() {
        Topics topics = shareTopics(1);
        feed(topics, 0, 1);
        String replays = unique("replays");
        AtomicBoolean repaired = new AtomicBoolean();
        ShareProcessor processor =
                create(observed(settings(topics)).replayTopic(replays).on(topics.input(), (record, outputs) -> {
                    if (!repaired.get()) {
                        throw new RejectedRecordException("not yet");
                    }
                    topics.copy().transform(record, outputs);
                }));
        processor.createTopics(Duration.ofSeconds(60));
        processor.start();
        whileRunning(processor, () -> events.deadLetters().size() == 1);
        probe().awaitNoOpenTransaction(topics.deadLetters());
        repaired.set(true);

        processor.deadLetters().build().replay(LetterFilter.all());

        // The replay has the offset 0, like the committed input record that it repeats.
        whileRunning(processor, () -> events.processed() == 1);
        assertThat(probe().committedValues(topics.out())).containsExactly("0:0000");
        assertThat(probe().committedValues(ledger(topics).prefix() + replays)).hasSize(1);
    }

    /** Stops a processor between its first commit and the acknowledgement. The group delivers the record again. */
    private void commitWithoutAcknowledgement(Topics topics, ProcessorBuilder<ShareProcessor> settings) {
        CountDownLatch committed = new CountDownLatch(1);
        CompletableFuture<Boolean> closed = new CompletableFuture<>();
        settings.listener(new ProcessorListener() {
                    @Override
                    public void onClientClosed(int lane, String clientId) {
                        closed.complete(true);
                    }
                })
                .transactionListener(new TransactionListener() {
                    @Override
                    public void onEnd(String id, Outcome outcome, TransactionStats stats, Optional<TxnError> error) {
                        if (outcome == Outcome.COMMITTED) {
                            committed.countDown();
                            closed.join();
                        }
                    }
                });
        // If the consumer has no time to release the record, its lock ends.
        configureGroup(topics, Duration.ofSeconds(15));
        ShareProcessor processor =
                startShare(topics, withLongTimeouts(settings).shutdownTimeout(Duration.ofSeconds(3)), topics.copy());
        await(committed);
        processor.close();
    }

    private ProcessorBuilder<ShareProcessor> observed(ProcessorBuilder<ShareProcessor> settings) {
        return withLongTimeouts(settings)
                .shutdownTimeout(Duration.ofSeconds(8))
                .listener(events)
                .transactionListener(events);
    }

    private ShareProcessor start(Topics topics, ProcessorBuilder<ShareProcessor> settings) {
        RecordTransform<String, String> copy = topics.copy();
        return startShare(topics, observed(settings), (record, outputs) -> {
            transformed.add(
                    record.value() + " delivery " + record.deliveryCount().orElseThrow());
            copy.transform(record, outputs);
        });
    }
}
