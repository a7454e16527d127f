package io.github.kafkatxn.producer.internal.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.result.Action;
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
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TransactionalIdAuthorizationException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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
            initFails(queue, new TimeoutException(), System.nanoTime());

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
        initFails(queue, new TimeoutException("no broker"), System.nanoTime());

        queue.connected("pool");

        assertThat(batch.end(new TimeoutException("the deadline has passed")))
                .isInstanceOfSatisfying(
                        NotCommitted.class,
                        not -> assertThat(not.error().description())
                                .isEqualTo("The records are not committed: the deadline has passed."));
    }

    /** The password may have been renewed while both producers connected. */
    @Test
    void aBatchOutlastsTheRefusalOfClientsThatAreOlderThanItsFirstRefusal() {
        BatchQueue queue = new BatchQueue(2, "localhost:1");
        PendingBatch batch = batch("orders");
        queue.addAgain(batch);
        long earlier = System.nanoTime() - 1;

        initFails(queue, new SaslAuthenticationException("the first producer"), earlier);
        initFails(queue, new SaslAuthenticationException("the second producer"), earlier);

        assertThat(batch.isDone()).isFalse();
    }

    @Test
    void aBatchFailsIfANewClientIsRefusedToo() {
        BatchQueue queue = new BatchQueue(2, "localhost:1");
        PendingBatch batch = batch("orders");
        queue.addAgain(batch);

        initFails(queue, new SaslAuthenticationException("the first client"), System.nanoTime());
        initFails(queue, new SaslAuthenticationException("the second client"), System.nanoTime());

        assertThat(batch.isDone()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"refused, STOP", "connected, RETRY_CALL", "unavailable, RETRY_CALL"})
    void aBatchThatExpiresAfterOneRefusalHasTheActionOfTheLastInit(String lastInit, Action action) {
        BatchQueue queue = new BatchQueue(2, "localhost:1");
        PendingBatch batch = new PendingBatch(List.of(), Deadline.in(Duration.ZERO), null);
        queue.addAgain(batch);

        initFails(queue, new SaslAuthenticationException("wrong password"), System.nanoTime() - 1);
        switch (lastInit) {
            case "connected" -> queue.connected("pool");
            case "unavailable" -> initFails(queue, new TimeoutException(), System.nanoTime());
            default -> {}
        }

        assertThat(batch.await(() -> ""))
                .isInstanceOfSatisfying(
                        NotCommitted.class,
                        not -> assertThat(not.error().action()).isEqualTo(action));
    }

    @Test
    void aBatchFailsAtOnceIfANewClientCannotHelp() {
        BatchQueue queue = new BatchQueue(2, "localhost:1");
        PendingBatch batch = batch("orders");
        queue.addAgain(batch);

        initFails(queue, new TransactionalIdAuthorizationException("no ACL"), System.nanoTime());

        assertThat(batch.isDone()).isTrue();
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
            initFails(queue, new TimeoutException(), System.nanoTime());
        } finally {
            System.setErr(before);
        }

        assertThat(held).containsExactly(false);
    }

    private static void initFails(BatchQueue queue, Exception cause, long created) {
        queue.cannotConnect("pool", ErrorClassifier.classify(Operation.INIT, cause, Condition.NEW), created);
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
