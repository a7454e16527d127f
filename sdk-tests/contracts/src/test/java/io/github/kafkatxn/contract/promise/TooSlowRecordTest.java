package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.processor.StopReason;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;

/**
 * The fourth record of a partition exceeds the time limit: {@code transformTimeout} in a processor, and
 * {@code max.poll.interval.ms} in a loop. While a loop stands, the other partitions receive new records. The cluster
 * has one node, so one fetch then returns the slow record behind these.
 */
@OnCluster(value = REFERENCE, nodes = 1)
@Tag("exhaustive")
class TooSlowRecordTest extends PromiseFixture {
    private static final Duration LIMIT = Duration.ofSeconds(1);

    @ParameterizedTest
    @ExceptPoll
    void aRecordThatIsAlwaysTooSlowStopsTheApplication(ApplicationKind kind) {
        Topics topics = withCommittedStart(topics(3));
        AtomicInteger calls = new AtomicInteger();

        Application application = start(kind, topics, calls, Integer.MAX_VALUE);

        eventually("the last attempt").until(() -> application.stopMessage().isPresent() || calls.get() > 4);
        // A slow list does not show which of its records is slow.
        assertThat(calls).hasValueBetween(3, kind == ApplicationKind.LIST_LOOP ? 4 : 3);
        assertThat(awaitStop(application, StopReason.Kind.POISON_RECORD))
                .contains(kind == ApplicationKind.PROCESSOR ? "transformTimeout" : "max.poll.interval.ms")
                .containsAnyOf("offset 3 of " + topics.partition(1), topics.partition(1) + " offset 3 ");
        assertThat(probe().committedValues(topics.out()))
                .doesNotHaveDuplicates()
                .contains("1:0000", "1:0001", "1:0002");
    }

    @ParameterizedTest
    @ExceptPoll
    void aRecordThatIsTooSlowTwiceIsProcessed(ApplicationKind kind) {
        Topics topics = withCommittedStart(topics(3));
        AtomicInteger calls = new AtomicInteger();

        Application application = start(kind, topics, calls, 2);

        whileRunning(application, () -> calls.get() > 2);
        assertCopied(topics);
    }

    private Application start(ApplicationKind kind, Topics topics, AtomicInteger calls, int slowCalls) {
        feed(topics, 1, 4);
        Setup setup = withLongTimeouts(withoutDeadLetters(kind, topics));
        if (kind == ApplicationKind.PROCESSOR) {
            setup.ifProcessor(builder -> builder.transformTimeout(LIMIT));
        } else {
            setup.consumerProperty("max.poll.interval.ms", (int) LIMIT.toMillis())
                    .consumerProperty("heartbeat.interval.ms", 100);
        }
        return start(setup.on(topics.input(), (record, outputs) -> {
            if (record.value().equals("1:0003") && calls.incrementAndGet() <= slowCalls) {
                exceedLimit(kind, topics);
            }
            topics.copy().transform(record, outputs);
        }));
    }

    private void exceedLimit(ApplicationKind kind, Topics topics) throws InterruptedException {
        if (kind == ApplicationKind.PROCESSOR) {
            hold(new CountDownLatch(1));
        }
        // The poll interval has begun before this call, so the membership can end before the call is too slow.
        Deadline limit = Deadline.in(LIMIT);
        feed(topics, 0, 2);
        feed(topics, 2, 2);
        eventually("the end of the membership").until(() -> limit.hasPassed() && probe().members(topics.group()) == 0);
    }
}
