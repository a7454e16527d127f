package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A record has used its attempts in an outage that the library does not recognise, and waits because of
 * {@code maxDeadLettersInARow}. The outage ends during a rebalance. The cluster has one node, so one fetch then returns
 * that record behind a good one.
 */
@OnCluster(value = REFERENCE, nodes = 1)
class FreshAttemptsTest extends PromiseFixture {
    private static final String FIRST = "1:first";
    private static final String WAITING = "1:waiting";

    @ParameterizedTest
    @EnumSource(names = {"PROCESSOR", "RECORD_LOOP"})
    void theRecordGetsAllAttemptsAgain(ApplicationKind kind) {
        assertThat(lettersAfter(kind, 2)).containsExactly(FIRST);
    }

    @ParameterizedTest
    @EnumSource(names = {"PROCESSOR", "RECORD_LOOP"})
    @Tag("exhaustive")
    void aRecordThatReallyIsBadStillBecomesALetter(ApplicationKind kind) {
        assertThat(lettersAfter(kind, Integer.MAX_VALUE)).containsExactly(FIRST, WAITING);
    }

    /** @param failures how often the waiting record fails after the outage */
    private List<String> lettersAfter(ApplicationKind kind, int failures) {
        Topics topics = withCommittedStart(topics(3));
        append(topics, 1, List.of(FIRST, WAITING), _ -> "key");
        ProcessorEvents events = new ProcessorEvents();
        CountDownLatch held = new CountDownLatch(1);
        CountDownLatch outage = new CountDownLatch(1);
        AtomicBoolean hasSuccess = new AtomicBoolean();
        AtomicInteger failuresLeft = new AtomicInteger(failures);
        start(withLongTimeouts(withDefaults(kind, topics))
                .consumerProperty("heartbeat.interval.ms", 100)
                .listener(events)
                .maxAttempts(3)
                .maxDeadLettersInARow(1)
                .on(topics.input(), (record, outputs) -> {
                    if (events.suspendedRecords() > 0 && held.getCount() > 0) {
                        held.countDown();
                        hold(outage);
                    }
                    if (record.partition() == 1 && (!hasSuccess.get() || failuresLeft.getAndDecrement() > 0)) {
                        throw new IllegalStateException("unknown");
                    }
                    hasSuccess.set(true);
                    topics.copy().transform(record, outputs);
                }));

        await(held);
        get(probe().admin()
                .removeMembersFromConsumerGroup(topics.group(), new RemoveMembersFromConsumerGroupOptions())
                .all());
        feed(topics, 0, 1);
        feed(topics, 2, 1);
        outage.countDown();

        assertExactlyOnce(topics);
        return probe().committedValues(topics.deadLetters());
    }
}
