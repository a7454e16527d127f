package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import java.net.SocketTimeoutException;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The brokers delete records that a loop has in memory, while its calls to another system time out. */
@Tag("exhaustive")
@OnCluster(REFERENCE)
class ExpiredRecordsTest extends PromiseFixture {

    /** The loop asks for both log starts at once. So the skip in partition 1 shows that it knows of the other one. */
    @Test
    void retentionLosesNoRecordAndAnOperatorCanStillDeleteOne() {
        Topics topics = withCommittedStart(topics(2));
        feedAll(topics, 10);
        ProcessorEvents events = new ProcessorEvents();
        AtomicBoolean isDown = new AtomicBoolean(true);
        Set<Integer> failed = ConcurrentHashMap.newKeySet();
        Application loop = start(copy(ApplicationKind.RECORD_LOOP, topics)
                .listener(events)
                .on(topics.input(), (record, outputs) -> {
                    if (record.partition() == 0 ? isDown.get() : record.offset() == 0) {
                        failed.add(record.partition());
                        throw new SocketTimeoutException();
                    }
                    topics.copy().transform(record, outputs);
                }));
        whileRunning(loop, () -> failed.size() == 2);

        try (CapturedLog log = new CapturedLog()) {
            deleteBefore(topics, 0, 6);
            deleteBefore(topics, 1, 1);
            whileRunning(loop, () -> !events.skips().isEmpty());

            assertThat(log.lines("restart this instance"))
                    .singleElement()
                    .asString()
                    .contains("[" + topics.partition(0) + " before offset 6]")
                    .doesNotContain("auto.offset.reset");
        }
        isDown.set(false);

        topics.fed().remove("1:0000");
        assertCopied(topics);
        assertThat(events.skips()).containsExactly(new ProcessorEvents.Reset(topics.partition(1), 0, 1));
    }

    /** With {@code by_duration}, a plain restart would also skip the records that the brokers still have. */
    @ParameterizedTest
    @CsvSource({
        "by_duration:PT0.001S, 'stop all instances, and restart them once with auto.offset.reset=earliest', earliest",
        "latest, restart this instance, latest"
    })
    void theRestartThatTheWarningAdvisesSkipsOnlyTheDeletedRecords(String policy, String advice, String next) {
        Topics topics = withCommittedStart(topics(1));
        feedAll(topics, 10);
        AtomicBoolean failed = new AtomicBoolean();
        try (CapturedLog log = new CapturedLog()) {
            Application loop = start(copy(ApplicationKind.RECORD_LOOP, topics)
                    .consumerProperty("auto.offset.reset", policy)
                    .on(topics.input(), (record, outputs) -> {
                        failed.set(true);
                        throw new SocketTimeoutException();
                    }));
            whileRunning(loop, failed::get);
            deleteBefore(topics, 0, 2);
            whileRunning(loop, () -> !log.lines("on purpose").isEmpty());

            assertThat(log.lines("on purpose").get(0)).contains(advice);
            loop.close();
        }
        start(copy(ApplicationKind.RECORD_LOOP, topics).consumerProperty("auto.offset.reset", next));

        topics.fed().removeAll(Set.of("0:0000", "0:0001"));
        assertCopied(topics);
    }

    private void deleteBefore(Topics topics, int partition, long offset) {
        get(probe().admin()
                .deleteRecords(Map.of(topics.partition(partition), RecordsToDelete.beforeOffset(offset)))
                .all());
    }
}
