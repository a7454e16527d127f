package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.ClusterProbe.awaitMarkers;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.OnCluster;
import java.util.stream.Stream;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The brokers skip a commit marker if the only replica of its partition is away (KAFKA-20734). The next commit of the
 * same producer to that partition makes the records readable, so a lane then uses only one of its two producers.
 */
@OnCluster(REFERENCE)
class SkippedMarkerTest extends PromiseFixture {

    static Stream<Arguments> withAndWithoutChosenTimeouts() {
        return withEachKind(false, true);
    }

    @ParameterizedTest
    @MethodSource("withAndWithoutChosenTimeouts")
    void theNextCommitMakesTheRecordsReadable(ApplicationKind kind, boolean choosesTimeouts) {
        Topics topics = withCommittedStart(topicsWithOneReplica(1));
        Setup setup = withDefaults(kind, topics).on(topics.input(), topics.copy());
        start(choosesTimeouts ? withLongTimeouts(setup) : setup);
        commitOneRecord(topics);
        FaultRule skipped = cluster()
                .faults()
                .on(ApiKey.WRITE_TXN_MARKERS)
                .topic(topics.out())
                .answerWith(Errors.UNSUPPORTED_FOR_MESSAGE_FORMAT);
        commitOneRecord(topics);
        skipped.awaitHit();
        assertThat(probe().hasOpenTransaction(topics.out())).isTrue();

        commitOneRecord(topics);

        probe().awaitNoOpenTransaction(topics.out());
        assertCopied(topics);
    }

    @Test
    void withThreeReplicasTheTwoProducersOfALaneTakeTurns() {
        Topics topics = withCommittedStart(topics(1));
        start(copy(ApplicationKind.PROCESSOR, topics));

        commitOneRecord(topics);
        commitOneRecord(topics);

        assertThat(cluster().requests().on(ApiKey.END_TXN).list().stream()
                        .map(end -> ((EndTxnRequestData) end.request()).transactionalId())
                        .filter(id -> id.startsWith(topics.group()))
                        .distinct())
                .hasSize(2);
    }

    private void commitOneRecord(Topics topics) {
        feed(topics, 0, 1);
        awaitLagZero(topics);
        awaitMarkers(probe().admin());
    }
}
