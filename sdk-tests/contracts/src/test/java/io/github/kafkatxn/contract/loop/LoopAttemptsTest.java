package io.github.kafkatxn.contract.loop;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static io.github.kafkatxn.contract.support.TopicsFixture.strings;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.deadletter.DeadLetters;
import io.github.kafkatxn.deadletter.LetterFilter;
import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.loop.LoopListener;
import io.github.kafkatxn.loop.RecordLoop;
import io.github.kafkatxn.loop.RecordLoopBuilder;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.processor.WaitReason;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.tracing.RecordHook;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A {@link RecordLoop} numbers its outputs with a counter in memory, and its transform fails after it has taken a
 * number. {@code AttemptsContract} has the rules that the loop shares with a processor.
 */
class LoopAttemptsTest extends LoopFixture {
    private static final Topic<String, String> OUT = strings("out");
    private static final Duration TIME_LIMIT = Duration.ofSeconds(1);
    private static final Map<String, Object> SHORT_POLL_INTERVAL =
            Map.of("max.poll.interval.ms", (int) TIME_LIMIT.toMillis(), "heartbeat.interval.ms", 100);

    private interface Code {
        void run(String value) throws Exception;
    }

    private final List<String> calls = new ArrayList<>();
    private Code code = value -> failIf(value.startsWith("bad"));
    private int number;

    private final LoopListener counter = new LoopListener() {
        private int committed;

        @Override
        public void onCommitted(Map<TopicPartition, Long> offsets) {
            committed = number;
        }

        @Override
        public void onAborted() {
            number = committed;
        }
    };

    @Test
    void theCounterStaysExactBesideARecordThatAlwaysThrowsAndItsLetterIsReplayed() {
        startWith(List.of(List.of("a", "bad", "b")));
        RecordLoop loop = open(numbering().maxAttempts(3));

        run(loop, () -> outputs().size() >= 2);

        assertThat(callsOf("bad")).isEqualTo(3);
        assertThat(errors).isNotEmpty().allSatisfy(error -> {
            assertThat(error.action()).isEqualTo(Action.RETRY_CALL);
            assertThat(error.message()).contains("a bug", "offset 1 of in-0");
        });
        code = value -> {};
        DeadLetters.builder(cluster.bootstrapServers(), "g", "dead")
                .inputTopics(List.of("in"))
                .build()
                .replayToInputTopics(LetterFilter.all());
        run(loop, () -> outputs().size() >= 3);
        assertThat(outputs()).containsExactly("1 a", "2 b", "3 bad");
    }

    @Test
    void aFailureOnStateThatIsNotCommittedCausesNoLetter() {
        startWith(List.of(List.of("a", "b")));
        code = value -> failIf(value.equals("b") && outputs().isEmpty());

        run(open(numbering().maxAttempts(1)), () -> outputs().size() + letters().size() >= 2);

        assertThat(outputs()).containsExactly("1 a", "2 b");
    }

    @Test
    void onlyThePartitionOfTheRecordWaitsForItsNextAttempt() {
        startWith(List.of(List.of("bad", "behind"), List.of()));
        RecordLoop loop = open(numbering().maxAttempts(Integer.MAX_VALUE));
        run(loop, () -> callsOf("bad") >= 3);

        append(1, "other");
        run(loop, () -> !outputs().isEmpty());

        assertThat(outputs()).containsExactly("1 other");
        assertThat(loop.status().getFirst().waiting())
                .extracting("offset", "reason")
                .containsExactly(0L, WaitReason.RETRY);
    }

    /** The record has used its attempts in an outage that the loop does not recognise, and fails once more after it. */
    @Test
    void aRecordThatHasWaitedAtTheLimitGetsAllAttemptsAgainAfterASuccess() {
        startWith(List.of(List.of("bad", "victim"), List.of()));
        code = value -> failIf(!value.equals("good"));
        RecordLoop loop = open(numbering().maxAttempts(2).maxDeadLettersInARow(1));
        run(loop, () -> callsOf("victim") >= 3);
        assertThat(loop.status().getFirst().waiting().reason()).isEqualTo(WaitReason.TOO_MANY_DEAD_LETTERS);
        append(1, "good");
        run(loop, () -> !outputs().isEmpty());

        calls.clear();
        code = value -> failIf(calls.size() == 1);
        run(loop, () -> outputs().size() + letters().size() >= 3);

        assertThat(outputs()).containsExactly("1 good", "2 victim");
    }

    @Test
    void anOutputThatABrokerRefusesUsesTheSameAttempts() {
        startWith(List.of(List.of("a")));
        code = value -> failIf(calls.size() == 1);
        cluster.faults().on(ApiKey.PRODUCE).topic("out").everyTime().answerWith(Errors.INVALID_RECORD);

        run(open(numbering().maxAttempts(2)), () -> !letters().isEmpty());

        assertThat(calls).hasSize(2);
    }

    @Test
    void eachInterruptReachesTheCallerAndIsNoAttempt() {
        startWith(List.of(List.of("a")));
        code = value -> {
            throw new InterruptedException();
        };
        RecordLoop loop = open(numbering().maxAttempts(1));

        for (int call = 0; call < 2; call++) {
            assertThatThrownBy(() -> run(loop, () -> !letters().isEmpty())).isInstanceOf(InterruptException.class);
            assertThat(Thread.interrupted()).isTrue();
        }
    }

    @Test
    void theLetterOfTheLastAttemptHasTheHeadersOfTheHooks() {
        startWith(List.of(List.of("bad")));
        RecordHook hook = new RecordHook() {
            @Override
            public RecordHook.Scope beginAttempt(RecordHook.Attempt attempt) {
                return () -> {};
            }

            @Override
            public void addHeaders(String topic, Headers headers) {
                headers.add("trace", new byte[] {'1'});
            }
        };

        run(
                open(numbering(settings("t").hook(hook)).maxAttempts(2)),
                () -> !letters().isEmpty());

        assertThat(cluster.records("dead").getFirst().headers()).containsEntry("trace", "1");
    }

    @Test
    void zeroAttemptsAreRefused() {
        start();

        assertThatThrownBy(() -> numbering().maxAttempts(0)).hasMessageContaining("maxAttempts=0");
    }

    /** Each rebalance drops the result of the rejection. A record that always precedes it must not hide that. */
    @Test
    @Tag("exhaustive")
    void aRejectionThatIsSlowerThanThePollIntervalStopsTheLoopAfterThreeAttempts() {
        startWith(List.of(List.of("a", "b", "c", "slow")));
        code = value -> rejectIf(value.equals("slow"), true);

        run(open(withShortPollInterval()), () -> hasStopped() || callsOf("slow") > 3);

        assertThat(callsOf("slow")).isEqualTo(3);
        assertThat(errors.getLast().message()).contains("offset 3 of in-0 has exceeded max.poll.interval.ms");
    }

    @Test
    @Tag("exhaustive")
    void aRejectionThatIsSlowOnlyOnceGetsItsLetter() {
        startWith(List.of(List.of("a", "slow", "b")));
        code = value -> rejectIf(value.equals("slow"), callsOf("slow") == 1);

        run(open(withShortPollInterval()), () -> hasStopped() || outputs().size() >= 2);

        assertThat(outputs()).containsExactly("1 a", "2 b");
        assertThat(letters()).containsExactly("slow");
    }

    @Test
    void aSlowSuccessBehindOtherRecordsStopsALoopWithoutAListenerAfterThreeAttempts() {
        startWith(List.of(List.of("a", "b", "c", "slow")));
        code = value -> {
            if (value.equals("slow")) {
                outlastMembership();
            }
        };

        run(open(withoutListener()), () -> hasStopped() || callsOf("slow") > 3);

        assertThat(callsOf("slow")).isEqualTo(3);
        assertThat(errors.getLast().message()).contains("offset 3 of in-0 has exceeded max.poll.interval.ms");
    }

    /** The transactions grow from one record after each rebalance, so five records precede three slow calls. */
    @Test
    @Tag("exhaustive")
    void anOutageThatIsSlowerThanThePollIntervalDoesNotStopTheLoop() {
        startWith(List.of(List.of("a", "b", "c", "d", "e", "slow")));
        code = value -> {
            if (value.equals("slow") && callsOf("slow") <= 3) {
                outlastMembership();
                throw new ConnectException("timed out");
            }
        };

        run(open(withoutListener()), () -> hasStopped() || outputs().size() >= 6);

        assertThat(outputs()).containsExactly("a", "b", "c", "d", "e", "slow");
    }

    private RecordLoopBuilder withShortPollInterval() {
        return numbering().consumerProperties(SHORT_POLL_INTERVAL);
    }

    private RecordLoopBuilder withoutListener() {
        return RecordLoop.builder(settings("t").build())
                .consumerProperties(SHORT_POLL_INTERVAL)
                .on(strings("in"), (record, outputs) -> {
                    calls.add(record.value());
                    code.run(record.value());
                    outputs.send(OUT, record.key(), record.value());
                });
    }

    /** The poll interval has begun before this call, so the membership can end before the call is too slow. */
    private void outlastMembership() {
        Deadline limit = Deadline.in(TIME_LIMIT);
        eventually("the end of the membership")
                .until(() -> limit.hasPassed()
                        && get(admin.describeConsumerGroups(List.of("g")).all())
                                .get("g")
                                .members()
                                .isEmpty());
    }

    private void rejectIf(boolean rejects, boolean outlastsMembership) {
        if (!rejects) {
            return;
        }
        if (outlastsMembership) {
            outlastMembership();
        }
        throw new RejectedRecordException("invalid");
    }

    private static void failIf(boolean fails) {
        if (fails) {
            throw new IllegalStateException("a bug");
        }
    }

    private void startWith(List<List<String>> partitions) {
        start(ClusterSettings.builder(), "in:" + partitions.size(), "out:1", "dead:1");
        for (int partition = 0; partition < partitions.size(); partition++) {
            append(partition, partitions.get(partition).toArray(String[]::new));
        }
    }

    private RecordLoopBuilder numbering() {
        return numbering(settings("t"));
    }

    private RecordLoopBuilder numbering(ProducerSettings.Builder settings) {
        return RecordLoop.builder(settings.build())
                .consumerProperty("fetch.max.wait.ms", 20)
                .deadLetterTopic("dead")
                .listener(counter)
                .on(strings("in"), (record, outputs) -> {
                    calls.add(record.value());
                    number++;
                    outputs.send(OUT, record.key(), number + " " + record.value());
                    code.run(record.value());
                });
    }

    private RecordLoop open(RecordLoopBuilder builder) {
        return closeAfterTest(builder.consume("g"));
    }

    private void run(RecordLoop loop, BooleanSupplier done) {
        repeatUntil(() -> loop.transact(POLL).error().ifPresent(errors::add), done);
    }

    private boolean hasStopped() {
        return errors.stream().map(TxnError::action).anyMatch(Action.STOP::equals);
    }

    private int callsOf(String value) {
        return Collections.frequency(calls, value);
    }

    private List<String> letters() {
        return cluster.records("dead").stream().map(TopicRecord::value).toList();
    }
}
