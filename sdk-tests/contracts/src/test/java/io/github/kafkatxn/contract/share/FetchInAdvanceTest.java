package io.github.kafkatxn.contract.share;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ShareFixture;
import io.github.kafkatxn.processor.RecordTransform;
import java.lang.reflect.Field;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.consumer.internals.ConsumerNetworkThread;
import org.apache.kafka.clients.consumer.internals.RequestManagers;
import org.apache.kafka.clients.consumer.internals.ShareConsumeRequestManager;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * If a poll begins while a response arrives, Kafka's share consumer fetches again, and keeps those records for later.
 */
@Tag("exhaustive")
@OnCluster(value = REFERENCE, shareVersion = 2)
class FetchInAdvanceTest extends ShareFixture {
    @Override
    protected boolean usesLedger() {
        return true;
    }

    @Test
    void recordsThatTheConsumerHasAcquiredInAdvanceRunBeforeTheLastCrash() {
        Topics topics = shareTopics(1);
        configure(topics, Map.of("share.delivery.count.limit", "10"));
        feed(topics, 0, 4);
        for (int delivery = 1; delivery <= 3; delivery++) {
            runUntilCrash(topics, 4, (record, outputs) -> {
                throw new StackOverflowError();
            });
        }

        // Two workers acquire the first two records, which run backwards.
        AtomicBoolean started = new AtomicBoolean();
        runUntilCrash(topics, 2, (record, outputs) -> {
            if (record.offset() == 0) {
                throw new StackOverflowError();
            }
            if (!started.getAndSet(true) && record.offset() == 1) {
                fetchInAdvance(topics.group());
            }
            topics.copy().transform(record, outputs);
        });
        startShare(topics, withLongTimeouts(settings(topics)), topics.copy());

        awaitOutputs(topics);
        assertThat(probe().committedValues(topics.deadLetters())).containsExactly("0:0000");
        assertEachOnceInAnyOrder(topics);
    }

    private void runUntilCrash(Topics topics, int parallelism, RecordTransform<String, String> transform) {
        awaitStop(startShare(topics, withLongTimeouts(settings(topics)).parallelism(parallelism), transform));
    }

    /** No fault of a broker can cause the race between the two threads of the client, so this makes their call. */
    private static void fetchInAdvance(String group) throws ReflectiveOperationException {
        for (Thread thread : Thread.getAllStackTraces().keySet()) {
            if (thread instanceof ConsumerNetworkThread network
                    && field(network, "requestManagers") instanceof RequestManagers managers) {
                ShareConsumeRequestManager fetcher = managers.shareConsumeRequestManager.orElse(null);
                if (fetcher != null && group.equals(field(fetcher, "groupId"))) {
                    Collection<?> responses =
                            (Collection<?>) field(field(fetcher, "shareFetchBuffer"), "completedFetches");
                    fetcher.fetch(Map.of());
                    network.wakeup();
                    eventually("the response").until(() -> !responses.isEmpty());
                    return;
                }
            }
        }
        throw new AssertionError("no share consumer of " + group);
    }

    private static Object field(Object owner, String name) throws ReflectiveOperationException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field.get(owner);
    }
}
