package io.github.kafkatxn.contract.ledger;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.ShareFixture;
import io.github.kafkatxn.contract.support.TestLedger;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.ShareProcessor;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.StopReason.Kind;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A ledger stays small by itself. If it cannot decide any more, the processor stops and names the remedy. */
abstract class LedgerOperationsContract extends ShareFixture {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String NEW_LEDGER = "choose a new ledgerTopicPrefix";

    private ProcessorEvents events;

    @BeforeEach
    void forgetEvents() {
        events = new ProcessorEvents();
    }

    @Override
    protected boolean usesLedger() {
        return true;
    }

    @Test
    void createTopicsCreatesAMissingLedgerAndWarnsIfTheGroupHasProgress() {
        Topics topics = shareTopics(3);
        ProcessorBuilder<ShareProcessor> first = copying(topics).ledgerTopicPrefix(unique("first") + "-");
        String prefix = unique("second") + "-";
        try (CapturedLog log = new CapturedLog()) {
            create(first).createTopics(TIMEOUT);
            assertThat(log.lines("has progress")).isEmpty();
            feed(topics, 0, 5);
            ShareProcessor processor = start(first);
            awaitAcknowledged(processor, topics);
            processor.close();

            ShareProcessor second = create(copying(topics).ledgerTopicPrefix(prefix));
            assertThat(second.preflight(TIMEOUT, List.of()))
                    .anySatisfy(
                            problem -> assertThat(problem.message()).contains(prefix + topics.in(), "does not exist"));
            second.createTopics(TIMEOUT);
            second.createTopics(TIMEOUT);

            assertThat(log.lines("has progress"))
                    .singleElement()
                    .asString()
                    .contains(prefix + topics.in(), topics.group());
            assertThat(second.preflight(TIMEOUT, List.of()))
                    .noneMatch(problem -> problem.message().contains("does not exist"));
        }
        probe().awaitLeaders(prefix + topics.in(), 3);
    }

    @Test
    void aMissingLedgerPreventsTheStart() {
        Topics topics = shareTopics(1);
        probe().deleteTopic(ledger(topics).name());

        assertRefused(
                copying(topics).giveUpAfter(Duration.ofSeconds(2)),
                ledger(topics).name(),
                "does not exist");
    }

    @ParameterizedTest
    @CsvSource({"retention.ms, 604800000", "retention.bytes, 1000000000", "cleanup.policy, compact"})
    void aLedgerThatTheBrokersWouldCleanPreventsTheStart(String name, String value) {
        Topics topics = shareTopics(1);
        probe().configure(ConfigResource.Type.TOPIC, ledger(topics).name(), Map.of(name, value));

        assertThat(create(copying(topics)).preflight(TIMEOUT, List.of()))
                .anySatisfy(problem ->
                        assertThat(problem.message()).contains(ledger(topics).name(), name));
        assertRefused(copying(topics), ledger(topics).name(), name);
    }

    @Test
    void theLedgerOfAnotherGroupPreventsTheStart() {
        Topics topics = shareTopics(1);
        ledger(topics).append(ledger(topics).claim("others", 0, 0, 0));

        assertRefused(copying(topics), "belongs to the group others", "Give each group its own ledgerTopicPrefix");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void damageStopsARunningProcessorAndTheNextOne(boolean deleted) {
        Topics topics = shareTopics(1);
        ShareProcessor processor = startAndProcess(topics);
        TestLedger ledger = ledger(topics);
        ledger.append(deleted ? ledger.claim(topics.group(), 0, 0, 0) : "no claim".getBytes(UTF_8));
        if (deleted) {
            ledger.deleteBefore(probe().logEnd(ledger.name()));
        }
        List<String> before = List.copyOf(topics.fed());
        String defect = deleted ? "has lost records" : "Cannot read the ledger record at offset";

        feed(topics, 0, 1);

        assertStopped(processor, ledger.name(), defect, NEW_LEDGER);
        assertRefused(copying(topics), defect);
        assertThat(probe().committedValues(topics.out())).containsExactlyInAnyOrderElementsOf(before);
        assertANewLedgerHelps(topics);
    }

    @Test
    void aLedgerThatIsCreatedAgainStopsTheProcessor() {
        Topics topics = shareTopics(1);
        ShareProcessor processor = startAndProcess(topics);
        probe().deleteTopic(ledger(topics).name());
        ledger(topics).create();

        feed(topics, 0, 1);

        assertStopped(processor, "The ledger topic " + ledger(topics).name() + " was deleted", NEW_LEDGER);
        assertThat(probe().committedValues(topics.out())).hasSize(5);
    }

    @Test
    @Tag("exhaustive")
    void aDeletedLedgerStopsAnIdleProcessor() {
        Topics topics = shareTopics(1);
        ShareProcessor processor = startAndProcess(topics);

        probe().deleteTopic(ledger(topics).name());

        assertStopped(processor, "The ledger topic " + ledger(topics).name() + " was deleted.", NEW_LEDGER);
    }

    /** The old claims name the offsets of the new records. */
    @Test
    @Tag("exhaustive")
    void anInputTopicThatIsCreatedAgainStopsTheProcessorAndLosesNoRecord() {
        Topics topics = shareTopics(1);
        ShareProcessor processor = startAndProcess(topics);
        probe().deleteTopic(topics.in());

        createInputAgain(topics);

        assertStopped(processor, "The input topic " + topics.in() + " was deleted and created again", NEW_LEDGER);
        assertRefused(copying(topics), "belongs to an input topic with the id", NEW_LEDGER);
        assertThat(events.droppedRedeliveries()).isZero();
        assertANewLedgerHelps(topics);
    }

    @Test
    @Tag("exhaustive")
    void theLedgerIsTrimmedAndAResetBelowItsFloorPreventsTheStart() {
        Topics topics = shareTopics(1);
        ShareProcessor processor = startAndProcess(topics);
        eventually("a trimmed ledger").until(() -> {
            feed(topics, 0, 1);
            return ledger(topics).beginning() > 0;
        });
        awaitAcknowledged(processor, topics);
        processor.close();
        resetTo(topics, 0);

        StopReason reason = assertRefused(copying(topics), "has the start offset 0", "move the offset to", NEW_LEDGER);

        // The ledger still has the claims from the floor on, so these records are not processed again.
        resetTo(topics, Long.parseLong(reason.message().replaceAll(".*move the offset to (\\d+).*", "$1")));
        feed(topics, 0, 1);
        awaitAcknowledged(start(copying(topics)), topics);
        assertEachOnceInAnyOrder(topics);
        assertThat(events.droppedRedeliveries()).isPositive();
    }

    /** The group has no start offset at first, so only its records show that it begins below the floor. */
    @Test
    @Tag("exhaustive")
    void aRecordBelowTheFloorIsNeitherProcessedNorAccepted() {
        Topics topics = shareTopics(1);
        feed(topics, 0, 1);
        ledger(topics).append(ledger(topics).claim(topics.group(), 5, 0, 5));

        assertStopped(start(copying(topics)), "all records before offset 5", NEW_LEDGER);

        assertThat(probe().committedValues(topics.out())).isEmpty();
        assertANewLedgerHelps(topics);
    }

    @Test
    void aNewInputPartitionGetsALedgerPartition() {
        Topics topics = shareTopics(1);
        ShareProcessor processor = startAndProcess(topics);

        get(probe().admin()
                .createPartitions(Map.of(topics.in(), NewPartitions.increaseTo(2)))
                .all());
        probe().awaitLeaders(topics.in(), 2);
        feed(topics, 1, 5);

        whileRunning(processor, () -> events.processed() == 10);
        assertEachOnceInAnyOrder(topics);
    }

    private ProcessorBuilder<ShareProcessor> copying(Topics topics) {
        return withLongTimeouts(settings(topics)).listener(events).on(topics.input(), topics.copy());
    }

    private ShareProcessor startAndProcess(Topics topics) {
        feed(topics, 0, 5);
        ShareProcessor processor = start(copying(topics));
        awaitAcknowledged(processor, topics);
        return processor;
    }

    /** The group is empty only a little after its last member has closed. */
    private void resetTo(Topics topics, long offset) {
        eventually("a reset")
                .untilAsserted(() -> get(probe().admin()
                        .alterShareGroupOffsets(topics.group(), Map.of(topics.partition(0), offset))
                        .all()));
    }

    private void assertANewLedgerHelps(Topics topics) {
        ShareProcessor processor = create(copying(topics).ledgerTopicPrefix(unique("new") + "-"));
        processor.createTopics(TIMEOUT);
        processor.start();
        assertAllDone(topics);
    }

    /** A processor that does not start costs no record a delivery. */
    private StopReason assertRefused(ProcessorBuilder<ShareProcessor> settings, String... texts) {
        ShareProcessor processor = start(settings);
        StopReason reason = assertStopped(processor, texts);
        assertThat(processor.guarantee()).isEmpty();
        return reason;
    }

    private static StopReason assertStopped(ShareProcessor processor, String... texts) {
        StopReason reason = awaitStop(processor);
        assertThat(reason.message()).contains(texts);
        assertThat(reason.kind()).as(reason.message()).isEqualTo(Kind.CONFIGURATION);
        return reason;
    }
}
