package io.github.kafkatxn.producer.internal.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.result.BatchResult.NotCommitted;
import io.github.kafkatxn.result.ErrorClassifier;
import io.github.kafkatxn.result.ErrorClassifier.Condition;
import io.github.kafkatxn.result.Operation;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.Test;

class BatchQueueTest {

    @Test
    void theOldestBatchAlternatesWithTheOneThatIsMostLikelyToSucceed() {
        BatchQueue queue = new BatchQueue(2, "localhost:1");
        PendingBatch repeated = tried(batch("slow"));
        PendingBatch alsoRepeated = tried(batch("slow"));
        PendingBatch untried = batch("slow");
        PendingBatch otherTopic = tried(batch("available"));
        queue.late(repeated, Set.of("slow"));

        List.of(repeated, alsoRepeated, untried, otherTopic).forEach(queue::addAgain);

        assertThat(Stream.generate(() -> queue.take(Duration.ZERO)).limit(4))
                .containsExactly(otherTopic, repeated, untried, alsoRepeated);
    }

    @Test
    void aBatchWithASlowTopicMarksNoOtherOne() {
        BatchQueue queue = new BatchQueue(2, "localhost:1");
        queue.late(batch("audit", "missing"), Set.of("missing"));
        queue.late(batch("audit", "missing"), Set.of("audit"));
        PendingBatch healthy = tried(batch("audit"));

        List.of(batch("missing"), healthy).forEach(queue::addAgain);

        assertThat(queue.take(Duration.ZERO)).isSameAs(healthy);
    }

    @Test
    void noProducerReceivesABatchWhoseCallerHasGivenUp() {
        BatchQueue queue = new BatchQueue(2, "localhost:1");
        PendingBatch ended = batch("orders");
        PendingBatch open = batch("orders");
        List.of(open, ended).forEach(queue::giveBack);
        ended.end(new TimeoutException("the deadline has passed"));

        assertThat(queue.take(Duration.ZERO)).isSameAs(open);
    }

    @Test
    void aProducerThatCannotConnectLeavesTheFailedBatchesToOthers() {
        BatchQueue queue = new BatchQueue(2, "localhost:1");
        PendingBatch second = batch("slow");
        queue.addAgain(batch("slow"));
        queue.take(Duration.ZERO);
        queue.addAgain(second);
        var other = CompletableFuture.supplyAsync(
                () -> queue.take(Duration.ZERO), Thread.ofPlatform().daemon()::start);
        try {
            queue.cannotConnect(
                    "pool", ErrorClassifier.classify(Operation.INIT, new TimeoutException(), Condition.NEW));

            assertThat(other).succeedsWithin(Duration.ofSeconds(30)).isSameAs(second);
        } finally {
            queue.stop();
        }
    }

    @Test
    void aWaitingBatchNoLongerNamesAFailureOfInitWhenAProducerHasConnected() {
        BatchQueue queue = new BatchQueue(2, "localhost:1");
        PendingBatch batch = batch("orders");
        queue.addAgain(batch);
        queue.cannotConnect(
                "pool", ErrorClassifier.classify(Operation.INIT, new TimeoutException("no broker"), Condition.NEW));

        queue.connected("pool");

        assertThat(batch.end(new TimeoutException("the deadline has passed")))
                .isInstanceOfSatisfying(
                        NotCommitted.class,
                        not -> assertThat(not.error().description())
                                .isEqualTo("The records are not committed: the deadline has passed."));
    }

    @Test
    void theQueueLogsWithoutHoldingItsMonitor() {
        BatchQueue queue = new BatchQueue(2, "localhost:1");
        Set<Boolean> held = ConcurrentHashMap.newKeySet();
        PrintStream before = System.err;
        System.setErr(new PrintStream(
                new OutputStream() {
                    @Override
                    public void write(int character) {
                        held.add(Thread.holdsLock(queue));
                    }
                },
                true,
                StandardCharsets.UTF_8));
        try {
            queue.cannotConnect(
                    "pool", ErrorClassifier.classify(Operation.INIT, new TimeoutException(), Condition.NEW));
        } finally {
            System.setErr(before);
        }

        assertThat(held).containsExactly(false);
    }

    private static PendingBatch tried(PendingBatch batch) {
        batch.startSending(ProducerSettings.builder()
                .bootstrapServers("localhost:1")
                .transactionalId("pool")
                .build());
        return batch;
    }

    private static PendingBatch batch(String... topics) {
        return new PendingBatch(
                Stream.of(topics)
                        .map(topic -> new ProducerRecord<byte[], byte[]>(topic, new byte[1]))
                        .toList(),
                Deadline.in(Duration.ofMinutes(1)),
                null);
    }
}
