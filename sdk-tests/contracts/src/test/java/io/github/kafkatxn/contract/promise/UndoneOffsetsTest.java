package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.ClusterProbe.awaitMarkers;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.OnCluster;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * If the brokers skip the marker of a commit (KAFKA-20734), the next abort of that producer ends its offsets too. So an
 * application commits its last offsets again after an abort, but never over those of another member.
 */
@OnCluster(REFERENCE)
class UndoneOffsetsTest extends PromiseFixture {

    static Stream<Arguments> failures() {
        return withEachKind(Errors.TRANSACTION_ABORTABLE, Errors.PRODUCER_FENCED);
    }

    /** The aborted transaction has only records of the other partition, so its repetition does not help. */
    @ParameterizedTest
    @MethodSource("failures")
    void aRestartRepeatsNoRecordOfTheCommitBeforeAnAbort(ApplicationKind kind, Errors failure) {
        Topics topics = topics(2);
        Application application = startWorking(topics, copy(kind, topics));
        String producer = commitWithoutMarker(topics, 1);

        FaultRule refused = cluster()
                .faults()
                .on(ApiKey.TXN_OFFSET_COMMIT)
                .transactionalId(producer)
                .changeAnswer(
                        TxnOffsetCommitResponseData.class,
                        answer -> answer.topics()
                                .forEach(topic ->
                                        topic.partitions().forEach(each -> each.setErrorCode(failure.code()))));
        while (refused.hits() == 0) { // A processor has two producers, which take turns.
            feed(topics, 0, 1);
            whileRunning(
                    application, () -> probe().committedValues(topics.out()).containsAll(topics.fed()));
        }
        whileRunning(application, () -> probe().lag(topics.group(), topics.in()) == 0);
        application.close();

        assertContinues(start(copy(kind, topics)), topics);
    }

    /** The first member learns only from its refused offsets that another one has continued both partitions. */
    @ParameterizedTest
    @EnumSource
    void anExpelledMemberDoesNotMoveTheGroupBack(ApplicationKind kind) {
        Topics topics = topics(2);
        Application expelled = startWorking(topics, copy(kind, topics));
        FaultRule held = cluster()
                .faults()
                .on(ApiKey.TXN_OFFSET_COMMIT)
                .group(topics.group())
                .hold();
        feed(topics, 0, 1);
        held.awaitHit();
        get(probe().admin()
                .removeMembersFromConsumerGroup(topics.group(), new RemoveMembersFromConsumerGroupOptions())
                .all());
        startWorking(topics, copy(kind, topics)).close();

        held.release();

        feed(topics, 0, 1);
        whileRunning(expelled, () -> probe().committedValues(topics.out()).containsAll(topics.fed()));
        assertThat(probe().committedOffset(topics.group(), topics.partition(1))).hasValue(10);
        assertContinues(expelled, topics);
    }

    /** {@return the transactional id that has committed one more record of the partition} */
    private String commitWithoutMarker(Topics topics, int partition) {
        FaultRule skipped = cluster()
                .faults()
                .on(ApiKey.WRITE_TXN_MARKERS)
                .topic("__consumer_offsets")
                .answerWith(Errors.UNSUPPORTED_FOR_MESSAGE_FORMAT);
        feed(topics, partition, 1);
        skipped.awaitHit();
        awaitMarkers(probe().admin());
        var offsets = cluster().requests().on(ApiKey.TXN_OFFSET_COMMIT).group(topics.group());
        return ((TxnOffsetCommitRequestData) offsets.list().getLast().request()).transactionalId();
    }
}
