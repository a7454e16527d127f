package io.github.kafkatxn.contract.commit;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.contract.support.KafkaTarget.PendingResponses;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.ProcessorListener;
import io.github.kafkatxn.processor.ProcessorListener.Settlement;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.producer.TransactionListener;
import io.github.kafkatxn.producer.TransactionListener.OffsetsPath;
import io.github.kafkatxn.producer.TransactionListener.Outcome;
import io.github.kafkatxn.result.Operation;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The response to a commit does not arrive. The processor finds out whether the transaction was committed before it
 * sends the outputs again.
 */
public abstract class ProcessorInDoubtContract extends ProcessorFixture {

    @Test
    void aCommitSucceedsIfItsResponseArrivesLate() {
        Topics topics = topics(1);
        ProcessorEvents events = new ProcessorEvents();
        start(withLongTimeouts(settingsWithClientId(topics, newestProtocol(), events))
                .producerProperty("max.block.ms", 1_500)
                .on(topics.input(), topics.copy()));
        useBothProducers(topics);
        // The first transactions also open connections, so they may have timed out.
        events.ends().clear();
        events.repeats().clear();

        withoutResponsesToCommits(topics, events, () -> {});

        assertExactlyOnce(topics);
        assertThat(events.ends()).containsOnly(Outcome.COMMITTED);
        assertThat(events.repeats()).isEmpty();
    }

    /** A new producer ends the transaction, and the committed offsets show that it was committed. */
    @Test
    @Tag("exhaustive")
    void theCommittedOffsetsShowTheOutcomeOfAnUnansweredCommit() {
        Topics topics = topics(1);
        ProcessorEvents events = new ProcessorEvents();
        start(settingsWithClientId(topics, Protocol.CLASSIC, events)
                .producerProperty("transaction.timeout.ms", 5_000)
                .on(topics.input(), topics.copy()));
        useBothProducers(topics);

        withoutResponsesToCommits(
                topics,
                events,
                () -> eventually("the outcome")
                        .until(() -> !events.settlements().isEmpty()));

        assertThat(events.settlements()).containsExactly(Settlement.COMMITTED);
        assertThat(events.ends()).contains(Outcome.ABANDONED);
        assertExactlyOnce(topics);
        eventually("the events of all records")
                .until(() -> events.processed() == topics.fed().size());
    }

    /** Only a broker that has acknowledged a later write can show the abort, so the lane writes the offsets again. */
    @Test
    void theOutputsOfAFencedCommitAreSentAgain() {
        Topics topics = topics(1);
        ProcessorEvents events = new ProcessorEvents();
        AtomicBoolean fenceNext = new AtomicBoolean();
        class Fencer implements ProcessorListener, TransactionListener {
            @Override
            public void onOffsets(String transactionalId, OffsetsPath path) {
                if (fenceNext.getAndSet(false)) {
                    fence(transactionalId);
                }
            }
        }
        start(withLongTimeouts(settings(topics, Protocol.CLASSIC, events))
                .listener(new Fencer())
                .on(topics.input(), topics.copy()));
        useBothProducers(topics);

        fenceNext.set(true);
        feed(topics, 0, 1);

        assertExactlyOnce(topics);
        assertThat(events.settlements()).containsExactly(Settlement.NOT_COMMITTED);
    }

    @Test
    @Tag("exhaustive")
    void theNextInstanceContinuesAfterAnUnansweredCommit() {
        Topics topics = topics(1);
        ProcessorEvents events = new ProcessorEvents();
        ExactlyOnceProcessor processor = start(settingsWithClientId(topics, newestProtocol(), events)
                .shutdownTimeout(Duration.ofSeconds(4))
                .on(topics.input(), topics.copy()));
        useBothProducers(topics);

        withoutResponsesToCommits(topics, events, processor::close);

        assertThat(awaitStop(processor)).matches(StopReason::isRequested);
        start(settings(topics, newestProtocol()).on(topics.input(), topics.copy()));
        assertExactlyOnce(topics);
    }

    /** The test recognises the requests of the producers by their client ids. */
    private ProcessorBuilder<ExactlyOnceProcessor> settingsWithClientId(
            Topics topics, Protocol protocol, ProcessorEvents events) {
        ProcessorBuilder<ExactlyOnceProcessor> settings =
                settings(topics, protocol, events).producerProperty("client.id", topics.group());
        responses().clientConfig().forEach(settings::clientProperty);
        return settings;
    }

    /** Afterwards both producers know their brokers, so that only the commit waits for a response. */
    private void useBothProducers(Topics topics) {
        for (int i = 0; i < 2; i++) {
            feed(topics, 0, 5);
            awaitLagZero(topics);
        }
    }

    /**
     * Appends records and holds back the responses to the commits of their outputs. Runs the action when a producer
     * waits for such a response.
     */
    private void withoutResponsesToCommits(Topics topics, ProcessorEvents events, Runnable action) {
        events.repeatedCalls().clear();
        List<PendingResponses> held = Stream.of("-0-0", "-0-1")
                .map(producer -> responses().hold(ApiKey.END_TXN, topics.group() + producer))
                .toList();
        try {
            feed(topics, 0, 5);
            eventually("an unanswered commit")
                    .until(() -> events.repeatedCalls().contains(Operation.COMMIT));
            action.run();
        } finally {
            held.forEach(PendingResponses::close);
        }
    }
}
