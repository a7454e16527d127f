package io.github.kafkatxn.contract.group;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.PassiveInterceptor;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.StopReason.Kind;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.GroupState;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Members join and leave the group at any time. A member never commits records of a partition that it has lost, and
 * commits those of the partitions that it keeps.
 */
public abstract class ProcessorRebalanceContract extends ProcessorFixture {

    /**
     * The thread that polls is blocked for longer than the poll interval. The group removes the member while its
     * transform still runs, and another instance processes the same record.
     */
    @ParameterizedTest
    @EnumSource
    void aRemovedMemberDoesNotCommit(Protocol protocol) {
        Topics topics = topics(1);
        ProcessorEvents events = new ProcessorEvents();
        CountDownLatch transforming = new CountDownLatch(1);
        CountDownLatch replaced = new CountDownLatch(1);
        CountDownLatch resumed = new CountDownLatch(1);
        feed(topics, 0, 10);

        ExactlyOnceProcessor first = start(settings(topics, protocol, events)
                .consumerProperty("max.poll.interval.ms", 3_000)
                .consumerProperty("interceptor.classes", BlockingInterceptor.class.getName())
                .on(topics.input(), topics.copyHeldAt("0:0005", transforming, replaced)));
        await(transforming);
        BlockingInterceptor.UNTIL.set(resumed);
        feed(topics, 0, 1);
        eventually("the removal of the member").until(() -> probe().members(topics.group()) == 0);
        BlockingInterceptor.UNTIL.set(new CountDownLatch(0));
        ExactlyOnceProcessor second = start(settings(topics, protocol).on(topics.input(), topics.copy()));
        awaitLagZero(topics);
        replaced.countDown();
        eventually("a rejected commit of the first one")
                .until(() -> !events.repeats().isEmpty());
        resumed.countDown();

        feed(topics, 0, 10);
        assertExactlyOnce(topics);
        assertThat(first.stopReason()).isEmpty();
        assertThat(second.stopReason()).isEmpty();
    }

    /** Lets {@code poll} wait when it has received records. */
    public static final class BlockingInterceptor extends PassiveInterceptor {
        private static final AtomicReference<CountDownLatch> UNTIL = new AtomicReference<>(new CountDownLatch(0));

        @Override
        public ConsumerRecords<byte[], byte[]> onConsume(ConsumerRecords<byte[], byte[]> records) {
            await(Objects.requireNonNull(UNTIL.get()));
            return records;
        }
    }

    @ParameterizedTest
    @EnumSource
    void aRebalanceDuringATransformRepeatsNoTransaction(Protocol protocol) {
        Topics topics = topics(1);
        feed(topics, 0, 10);
        ProcessorEvents events = new ProcessorEvents();
        CountDownLatch transforming = new CountDownLatch(1);
        CountDownLatch rebalanced = new CountDownLatch(1);

        start(withLongTimeouts(settings(topics, protocol, events))
                .consumerProperty("interceptor.classes", PolledOffsets.class.getName())
                .on(topics.input(), topics.copyHeldAt("0:0005", transforming, rebalanced)));
        await(transforming);
        // With transaction version 1, a commit that overlaps the change of the generation is repeated.
        eventually("the commit of the earlier records").until(() -> events.processed() == 5);
        // The assignor may move the partition to this member.
        start(settings(topics, protocol)
                .consumerProperty("interceptor.classes", PolledOffsets.class.getName())
                .on(topics.input(), topics.copy()));
        eventually("a second member").until(() -> hasTwoMembers(topics, protocol));
        // The broker knows the generation before the member, which takes it over between two polls.
        for (int poll = 0; poll < 2; poll++) {
            int offset = 10 + poll;
            feed(topics, 0, 1);
            eventually("a poll of the partition's owner")
                    .until(() -> PolledOffsets.last(topics.input().name()) >= offset);
        }
        rebalanced.countDown();

        assertExactlyOnce(topics);
        assertThat(events.repeats()).isEmpty();
    }

    /** No broker answers while one member commits and another one joins. */
    @ParameterizedTest
    @EnumSource
    @Tag("exhaustive")
    void eachRecordIsProcessedOnceIfAMemberJoinsDuringAnOutage(Protocol protocol) {
        Topics topics = topics();
        feedAll(topics, 50);
        CountDownLatch transforming = new CountDownLatch(1);
        CountDownLatch paused = new CountDownLatch(1);
        ProcessorEvents events = new ProcessorEvents();

        start(withShortDeliveryTimeout(settings(topics, protocol, events))
                .on(topics.input(), topics.copyHeldAt("0:0005", transforming, paused)));
        await(transforming);
        ExactlyOnceProcessor second = create(settings(topics, protocol).on(topics.input(), topics.copy()));
        awaitFirstCommit(events);
        whileBrokersArePaused(() -> {
            paused.countDown();
            second.start();
            awaitUnansweredCall(events);
        });

        assertExactlyOnce(topics);
        assertThat(second.stopReason()).isEmpty();
    }

    /** Three instances with two lanes each, of which the oldest one is replaced several times. */
    @ParameterizedTest
    @EnumSource
    void eachRecordIsProcessedOnceIfInstancesAreReplaced(Protocol protocol) {
        Topics topics = topics(6);
        Deque<ExactlyOnceProcessor> running = new ArrayDeque<>();
        for (int round = 0; round < 6; round++) {
            running.add(start(settings(topics, protocol).lanes(2).on(topics.input(), topics.copy())));
            feedAll(topics, 40);
            if (running.size() == 3) {
                running.remove().close();
            }
        }
        assertCopied(topics);
        assertThat(running).allMatch(processor -> processor.stopReason().isEmpty());
    }

    /** The second instance starts while a transform of the first one runs. */
    @ParameterizedTest
    @EnumSource
    @Tag("exhaustive")
    void oneOfTwoInstancesWithTheSameGroupInstanceIdStops(Protocol protocol) {
        // With the consumer protocol, the second one cannot join. It waits, because the first one may have crashed.
        Duration giveUpAfter = protocol == Protocol.CONSUMER ? Duration.ofSeconds(5) : Duration.ofMinutes(5);
        Topics topics = topics();
        CountDownLatch transforming = new CountDownLatch(1);
        CountDownLatch replaced = new CountDownLatch(1);
        List<ExactlyOnceProcessor> both = new ArrayList<>();
        feed(topics, 0, 10);

        both.add(start(settings(topics, protocol)
                .consumerProperty("group.instance.id", "same")
                .giveUpAfter(giveUpAfter)
                .on(topics.input(), topics.copyHeldAt("0:0005", transforming, replaced))));
        await(transforming);
        both.add(start(settings(topics, protocol)
                .consumerProperty("group.instance.id", "same")
                .giveUpAfter(giveUpAfter)
                .on(topics.input(), topics.copy())));
        replaced.countDown();
        eventually("the end of one of them").until(() -> {
            feed(topics, 0, 1);
            return both.stream().anyMatch(processor -> processor.stopReason().isPresent());
        });

        List<StopReason> reasons = both.stream()
                .map(ExactlyOnceProcessor::stopReason)
                .flatMap(Optional::stream)
                .toList();
        assertThat(reasons).singleElement().satisfies(reason -> {
            assertThat(reason.kind()).isEqualTo(Kind.DUPLICATE_GROUP_INSTANCE_ID);
            assertThat(reason.message()).contains("group.instance.id");
        });
        if (protocol == Protocol.CONSUMER) {
            assertThat(both.get(0).stopReason()).isEmpty();
        }
        feed(topics, 1, 5);
        assertExactlyOnce(topics);
    }

    private boolean hasTwoMembers(Topics topics, Protocol protocol) {
        ConsumerGroupDescription group = probe().describe(topics.group());
        if (protocol == Protocol.CLASSIC) {
            return group.members().size() == 2 && group.groupState() == GroupState.STABLE;
        }
        Optional<Integer> epoch = group.groupEpoch();
        Stream<Optional<Integer>> epochs = group.members().stream().map(MemberDescription::memberEpoch);
        return group.members().size() == 2 && epochs.allMatch(epoch::equals);
    }
}
