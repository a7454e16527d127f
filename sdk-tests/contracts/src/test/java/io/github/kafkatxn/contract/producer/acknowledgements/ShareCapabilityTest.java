package io.github.kafkatxn.contract.producer.acknowledgements;

import static io.github.kafkatxn.contract.producer.acknowledgements.ShareCluster.GROUP;
import static io.github.kafkatxn.contract.producer.acknowledgements.ShareCluster.IN;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.ErrorCategory;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.share.ShareGroupMetadata;
import io.github.kafkatxn.share.internal.consumer.TestAcknowledgements;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Clusters without acknowledgements in transactions. The error says so, and the transaction cannot commit. */
@Timeout(180)
class ShareCapabilityTest {

    @ParameterizedTest
    @CsvSource({"2, 2, the feature kip1289.draft.version", "3, 1, transaction.version 2"})
    void theErrorNamesTheMissingFeature(int shareVersion, int transactionVersion, String missing) {
        try (ShareCluster fixture = new ShareCluster(shareVersion, transactionVersion, Duration.ofSeconds(20))) {
            var topics =
                    ShareCluster.get(fixture.admin.describeTopics(List.of("in")).allTopicNames());
            Transaction<String, String> transaction = fixture.begin();
            ShareCluster.send(transaction, ShareCluster.OUT, "output");
            Optional<TxnError> error = transaction
                    .sendShareAcknowledgementsToTransaction(
                            TestAcknowledgements.acceptFirstRecord(
                                    new TopicIdPartition(topics.get("in").topicId(), IN)),
                            new ShareGroupMetadata(GROUP, "member", 1))
                    .error();

            assertLacks(error, missing);
            assertThat(fixture.retries()).isEmpty();
            assertThat(transaction.commit().isSuccess()).isFalse();
            transaction.abort().orElseThrow();
            assertThat(fixture.outputs()).isEmpty();
        }
    }

    /**
     * A later broker may use API key 95 and {@code share.version} 3 for another purpose. The feature of the draft can
     * appear while a broker runs.
     */
    @Test
    void apiKeyAndShareVersionAreNotSufficient() {
        try (ShareCluster fixture = new ShareCluster();
                GroupMember member = fixture.member(GROUP)) {
            fixture.produce(IN, 1);
            GroupMember.Batch batch = member.pollRecords(1);
            FaultRule withoutFeature = hideTheFeature(fixture);
            Transaction<String, String> transaction = fixture.begin();

            assertLacks(member.send(transaction, batch), "lacks the feature kip1289.draft.version");
            assertThat(fixture.requests()).isEmpty();
            transaction.abort().orElseThrow();
            withoutFeature.remove();
            Transaction<String, String> next = fixture.begin();
            assertThat(member.send(next, batch)).isEmpty();
            next.commit().orElseThrow();
            assertThat(fixture.statesAfterTransaction(GROUP, IN)).isEmpty();
        }
    }

    /** A commit would accept the jobs of one leader, and commit the outputs of all. */
    @Test
    void ifALeaderLosesTheFeatureAfterAnotherHasAcknowledgementsTheTransactionCannotCommit() {
        try (ShareCluster fixture = new ShareCluster();
                GroupMember member = fixture.member(GROUP)) {
            fixture.produce(IN, 1);
            fixture.produce(ShareCluster.IN_1, 1);
            GroupMember.Batch batch = member.pollRecords(2);
            Transaction<String, String> transaction = fixture.beginWithOutputsOf(batch);
            fixture.cluster.faults().on(ApiKey.TXN_SHARE_ACKNOWLEDGE).node(1).closeBeforeHandling();
            fixture.whenRetried(() -> hideTheFeature(fixture));

            assertThat(member.send(transaction, batch)).get().satisfies(error -> {
                assertThat(error.action()).isEqualTo(Action.STOP);
                assertThat(error.message()).contains("node 1 lacks");
            });
            assertThat(transaction.commit().isSuccess()).isFalse();
            transaction.abort().orElseThrow();
            assertThat(fixture.outputs()).isEmpty();
        }
    }

    private static FaultRule hideTheFeature(ShareCluster fixture) {
        return fixture.cluster
                .faults()
                .on(ApiKey.API_VERSIONS)
                .clientId("producer-" + ShareCluster.ID)
                .everyTime()
                .changeAnswer(
                        ApiVersionsResponseData.class,
                        answer -> answer.finalizedFeatures()
                                .removeIf(feature -> feature.name().equals("kip1289.draft.version")));
    }

    private static void assertLacks(Optional<TxnError> error, String missing) {
        assertThat(error).get().satisfies(each -> {
            assertThat(each.category()).isEqualTo(ErrorCategory.INVALID_CONFIGURATION);
            assertThat(each.action()).isEqualTo(Action.STOP);
            assertThat(each.message()).contains(missing);
        });
    }
}
