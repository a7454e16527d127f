package io.github.kafkatxn.contract.producer.pool;

import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.result.BatchResult.Committed;
import io.github.kafkatxn.result.BatchResult.NotCommitted;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Calls for an unavailable partition keep their producers, and the calls for other topics still commit. */
class PoolSpareTest extends PoolOnThreeBrokers {

    @Test
    void theSpareConnectsOnlyWhenAllOtherProducersWait() {
        startWarm(patient(), DEBITS);
        FaultRule away = writes(AUDIT).hold();
        var stuck = calls(2 * PRODUCERS, AUDIT, 0);
        away.awaitHits(PRODUCERS);
        assertThat(numbersOfIds()).containsExactlyInAnyOrder("0", "1", "2", "3");

        assertCommitted(calls(8, DEBITS, 1));

        assertThat(numbersOfIds()).containsExactlyInAnyOrder("0", "1", "2", "3", "4");
        assertThat(away.hits()).isEqualTo(PRODUCERS);
        away.remove();
        assertCommitted(stuck);
    }

    @Test
    @Tag("exhaustive")
    void twoUnavailableTopicsDoNotBlockAThird() {
        startWarm(patient(), DEBITS);
        FaultRule ofAudit = writes(AUDIT).hold();
        FaultRule ofCredits = writes(CREDITS).hold();
        var firstAudits = calls(PRODUCERS / 2, AUDIT, 0);
        ofAudit.awaitHits(PRODUCERS / 2);
        var credits = calls(PRODUCERS, CREDITS, 0);
        ofCredits.awaitHits(PRODUCERS / 2);
        var laterAudits = calls(PRODUCERS, AUDIT, 0);

        assertCommitted(calls(8, DEBITS, 1));

        kafka.faults().clear();
        List.of(firstAudits, credits, laterAudits).forEach(PoolSpareTest::assertCommitted);
    }

    /** The spare takes the first call for the unavailable partition, so another producer must stay free. */
    @Test
    @Tag("exhaustive")
    void aPartitionBecomesUnavailableWhileAllProducersAreBusy() {
        startWarm(patient(), DEBITS);
        FaultRule busy = writes(DEBITS).hold();
        var earlier = calls(PRODUCERS, DEBITS, 1);
        busy.awaitHits(PRODUCERS);
        FaultRule away = writes(AUDIT).hold();
        var stuck = calls(2 * PRODUCERS, AUDIT, 0);
        away.awaitHit();
        busy.remove();
        assertCommitted(earlier);
        away.awaitHits(PRODUCERS);

        assertCommitted(calls(8, DEBITS, 1));

        assertThat(away.hits()).isEqualTo(PRODUCERS);
        away.remove();
        assertCommitted(stuck);
    }

    /** The pool does not know the partition of a record with a key, so it judges whole topics. */
    @Test
    @Tag("exhaustive")
    void theOtherPartitionsOfTheTopicWaitAsWithPlainProducers() {
        startWarm(patient(), AUDIT);
        FaultRule away = writes(AUDIT).partition(0).hold();
        var stuck = calls(PRODUCERS, AUDIT, 0);
        away.awaitHits(PRODUCERS);
        var sameTopic = calls(1, AUDIT, 1);

        assertThat(call(Duration.ofSeconds(1), AUDIT, 1)).isInstanceOf(NotCommitted.class);
        assertThat(call(LONG, DEBITS, 1)).isInstanceOf(Committed.class);

        away.remove();
        assertCommitted(stuck);
        assertCommitted(sameTopic);
    }

    /** The calls for that partition must not be aborted, because the brokers could skip the marker. */
    @Test
    @Tag("exhaustive")
    void aStoppedBrokerWithTheOnlyReplicaOfATopicDoesNotBlockTheOthers() {
        get(admin.createTopics(List.of(new NewTopic("single", Map.of(0, List.of(LEADER)))))
                .all());
        start(defaults(), 1);
        for (int i = 0; i < 2; i++) {
            assertThat(pool.run(LONG, batch -> batch.send(new ProducerRecord<>("single", "a"))))
                    .isInstanceOf(Committed.class);
        }
        kafka.stopNode(LEADER);

        try (WaitingCalls stuck = new WaitingCalls(pool, "single", 4)) {
            for (int i = 0; i < 8; i++) {
                // Behind one of these calls, a batch would wait for 45 s.
                assertThat(call(Duration.ofSeconds(40), DEBITS, 1)).isInstanceOf(Committed.class);
            }
            stuck.assertStillWaiting();
        }
    }

    /** No timeout frees a producer during a test, or repeats one of its requests. */
    private ProducerSettings.Builder patient() {
        return defaults().transactionTimeout(Duration.ofMinutes(10)).property("request.timeout.ms", 300_000);
    }

    private List<String> numbersOfIds() {
        return get(admin.listTransactions().all()).stream()
                .map(TransactionListing::transactionalId)
                .map(id -> id.replaceFirst("^pool/.*/", ""))
                .toList();
    }
}
