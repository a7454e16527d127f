package io.github.kafkatxn.cluster.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.RawClient;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import java.io.IOException;
import java.time.Duration;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Every action and trigger of a fault rule. */
@Timeout(120)
@WithKafka
class FaultPlanTest {

    @Test
    void ruleRespondsWithAnErrorOnce(ReferenceCluster cluster) throws IOException {
        FaultRule rule = cluster.faults().on(ApiKey.INIT_PRODUCER_ID).answerWith(Errors.COORDINATOR_NOT_AVAILABLE);
        try (RawClient client = RawClient.of(cluster)) {
            assertThat(init(client)).isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE);
            assertThat(client.initAndWait("t").errorCode()).isZero();
        }
        assertThat(rule.hits()).isOne();
        assertThat(cluster.requests().on(ApiKey.INIT_PRODUCER_ID).list().get(0).fault())
                .hasValueSatisfying(text -> assertThat(text).contains("COORDINATOR_NOT_AVAILABLE"));
    }

    @Test
    void ruleAppliesToTheChosenCalls(ReferenceCluster cluster) throws IOException {
        cluster.faults().on(ApiKey.API_VERSIONS).onCall(3).answerWith(Errors.UNKNOWN_SERVER_ERROR);
        cluster.faults().on(ApiKey.API_VERSIONS).times(2).answerWith(Errors.REQUEST_TIMED_OUT);
        FaultRule all = cluster.faults().on(ApiKey.API_VERSIONS).everyTime().observe();
        try (RawClient client = RawClient.of(cluster)) {
            assertThat(client.apiVersions().errorCode()).isEqualTo(Errors.REQUEST_TIMED_OUT.code());
            assertThat(client.apiVersions().errorCode()).isEqualTo(Errors.REQUEST_TIMED_OUT.code());
            assertThat(client.apiVersions().errorCode()).isEqualTo(Errors.UNKNOWN_SERVER_ERROR.code());
            assertThat(client.apiVersions().errorCode()).isZero();
        }
        all.awaitHits(4);
    }

    @Test
    void aSecondChoiceDoesNotReplaceTheFirst(ReferenceCluster cluster) {
        Fault fault =
                cluster.faults().on(ApiKey.PRODUCE).topic("a").partition(0).onCall(3);
        TransactionFault transaction = cluster.faults().onTransaction("t").everyTime();

        assertThatIllegalStateException().isThrownBy(() -> fault.topic("b")).withMessageContaining("topic(a)");
        assertThatIllegalStateException().isThrownBy(() -> fault.partition(1)).withMessageContaining("partition(0)");
        assertThatIllegalStateException().isThrownBy(() -> fault.times(2)).withMessageContaining("on call 3");
        assertThatIllegalStateException().isThrownBy(transaction::once).withMessageContaining("every time");
        assertThatIllegalStateException()
                .isThrownBy(() -> cluster.requests().on(ApiKey.PRODUCE).node(0).node(0))
                .withMessageContaining("node(0)");
        assertThatIllegalStateException()
                .isThrownBy(transaction.committing()::aborting)
                .withMessageContaining("only one of");
        fault.observe().remove();
        transaction.holdBeforeMarkers().remove();
    }

    @Test
    void rulesForOneApiKeyApplyOneAfterTheOther(ReferenceCluster cluster) throws IOException {
        cluster.faults().on(ApiKey.API_VERSIONS).answerWith(Errors.REQUEST_TIMED_OUT);
        cluster.faults().on(ApiKey.API_VERSIONS).answerWith(Errors.UNKNOWN_SERVER_ERROR);
        try (RawClient client = RawClient.of(cluster)) {
            assertThat(client.apiVersions().errorCode()).isEqualTo(Errors.REQUEST_TIMED_OUT.code());
            assertThat(client.apiVersions().errorCode()).isEqualTo(Errors.UNKNOWN_SERVER_ERROR.code());
            assertThat(client.apiVersions().errorCode()).isZero();
        }
    }

    @Test
    void aPrefixSelectsTheClientsWhoseIdBeginsWithIt(ReferenceCluster cluster) throws IOException {
        cluster.faults().on(ApiKey.API_VERSIONS).clientIdPrefix("ra").answerWith(Errors.UNKNOWN_SERVER_ERROR);
        try (RawClient client = RawClient.of(cluster)) {
            assertThat(client.apiVersions().errorCode()).isEqualTo(Errors.UNKNOWN_SERVER_ERROR.code());
        }

        assertThat(cluster.requests().onAny().clientIdPrefix("raw").count()).isOne();
        assertThat(cluster.requests().onAny().clientIdPrefix("aw").count()).isZero();
    }

    @Test
    void ruleHoldsARequestUntilItIsReleased(ReferenceCluster cluster) throws IOException {
        FaultRule rule =
                cluster.faults().on(ApiKey.API_VERSIONS).clientId("raw").hold();
        try (RawClient client = RawClient.of(cluster);
                RawClient other = RawClient.of(cluster)) {
            client.write(RawClient.versionsRequest(), 3);
            rule.awaitHit();

            assertThat(other.apiVersions().errorCode()).isZero();
            assertThat(client.receivesNothing()).isTrue();
            rule.release();

            assertThat(client.read(RawClient.versionsRequest(), 3, ApiVersionsResponseData.class)
                            .errorCode())
                    .isZero();
        }
    }

    @Test
    void removedRuleReleasesItsRequests(ReferenceCluster cluster) throws IOException {
        FaultRule rule = cluster.faults().on(ApiKey.API_VERSIONS).everyTime().holdAnswer();
        try (RawClient client = RawClient.of(cluster)) {
            client.write(RawClient.versionsRequest(), 3);
            rule.awaitHit();
            rule.remove();

            client.read(RawClient.versionsRequest(), 3, ApiVersionsResponseData.class);
            assertThat(client.apiVersions().errorCode()).isZero();
        }
        assertThat(rule.hits()).isOne();
        assertThat(cluster.faults().rules()).isEmpty();
    }

    @Test
    void dropAfterHandlingLosesOnlyTheResponse(ReferenceCluster cluster) throws IOException {
        try (RawClient before = RawClient.of(cluster);
                RawClient lost = RawClient.of(cluster)) {
            InitProducerIdResponseData first = before.initAndWait("t");
            FaultRule rule = cluster.faults()
                    .on(ApiKey.INIT_PRODUCER_ID)
                    .transactionalId("t")
                    .dropAfterHandling();
            lost.write(RawClient.init("t"), 4);
            rule.awaitHit();

            assertThat(before.initAndWait("t").producerEpoch()).isEqualTo((short) (first.producerEpoch() + 2));
            assertThat(lost.receivesNothing()).isTrue();
            lost.write(RawClient.versionsRequest(), 3);
            assertThat(lost.receivesNothing()).isTrue();
        }
    }

    @Test
    void dropBeforeHandlingLosesTheRequest(ReferenceCluster cluster) throws IOException {
        try (RawClient before = RawClient.of(cluster);
                RawClient lost = RawClient.of(cluster)) {
            InitProducerIdResponseData first = before.initAndWait("t");
            FaultRule rule = cluster.faults().on(ApiKey.INIT_PRODUCER_ID).dropBeforeHandling();
            lost.write(RawClient.init("t"), 4);
            rule.awaitHit();

            assertThat(before.initAndWait("t").producerEpoch()).isEqualTo((short) (first.producerEpoch() + 1));
            assertThat(lost.receivesNothing()).isTrue();
        }
    }

    @Test
    void ruleClosesTheConnectionBeforeOrAfterHandling(ReferenceCluster cluster) throws IOException {
        try (RawClient other = RawClient.of(cluster);
                RawClient first = RawClient.of(cluster);
                RawClient second = RawClient.of(cluster)) {
            short epoch = other.initAndWait("t").producerEpoch();
            cluster.faults().on(ApiKey.INIT_PRODUCER_ID).closeBeforeHandling();
            cluster.faults().on(ApiKey.INIT_PRODUCER_ID).closeAfterHandling();

            first.write(RawClient.init("t"), 4);
            assertThat(first.isClosedByNode()).isTrue();
            second.write(RawClient.init("t"), 4);
            assertThat(second.isClosedByNode()).isTrue();

            assertThat(other.initAndWait("t").producerEpoch()).isEqualTo((short) (epoch + 2));
        }
    }

    @Test
    void ruleHandlesARequestTwice(ReferenceCluster cluster) throws IOException {
        try (RawClient client = RawClient.of(cluster)) {
            short epoch = client.initAndWait("t").producerEpoch();
            cluster.faults().on(ApiKey.INIT_PRODUCER_ID).handleTwice();

            assertThat(client.initAndWait("t").producerEpoch()).isEqualTo((short) (epoch + 2));
        }
    }

    @Test
    void ruleDelaysRequestsAndResponses(ReferenceCluster cluster) throws IOException {
        cluster.faults().on(ApiKey.API_VERSIONS).delay(Duration.ofMillis(5));
        cluster.faults().on(ApiKey.API_VERSIONS).delayAnswer(Duration.ofMillis(5));
        try (RawClient client = RawClient.of(cluster)) {
            assertThat(client.apiVersions().errorCode()).isZero();
            assertThat(client.apiVersions().errorCode()).isZero();
        }
    }

    @Test
    void ruleDelaysARequestForever(ReferenceCluster cluster) throws IOException {
        FaultRule rule = cluster.faults().on(ApiKey.API_VERSIONS).delay(Duration.ofMillis(Long.MAX_VALUE));
        try (RawClient client = RawClient.of(cluster);
                RawClient other = RawClient.of(cluster)) {
            client.write(RawClient.versionsRequest(), 3);
            rule.awaitHit();

            assertThat(other.apiVersions().errorCode()).isZero();
            assertThat(client.receivesNothing()).isTrue();
        }
    }

    @Test
    void ruleChangesAResponse(ReferenceCluster cluster) throws IOException {
        cluster.faults()
                .on(ApiKey.API_VERSIONS)
                .where(
                        ApiVersionsRequestData.class,
                        request -> request.clientSoftwareName().equals("raw"))
                .changeAnswer(ApiVersionsResponseData.class, answer -> answer.setThrottleTimeMs(77));
        try (RawClient client = RawClient.of(cluster)) {
            assertThat(client.apiVersions().throttleTimeMs()).isEqualTo(77);
        }
    }

    @Test
    void selectorThatDoesNotFitTheRequestIsRefused(ReferenceCluster cluster) {
        FaultPlan faults = cluster.faults();

        assertThatThrownBy(() -> faults.on(ApiKey.PRODUCE).group("g"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("Produce requests have no group; possible selectors: transactionalId, topic, topicId,"
                        + " partition, node, clientId, clientIdPrefix, version, fromClients, fromNodes, where");
        assertThatThrownBy(() -> faults.on(ApiKey.END_TXN).partition(0)).hasMessageContaining("have no partition");
        assertThatThrownBy(() -> faults.on(ApiKey.END_TXN).version(6)).hasMessageContaining("there are 0 to 5");
        assertThatThrownBy(() -> faults.on(ApiKey.END_TXN).node(1)).hasMessageContaining("0 to 0");
        assertThatThrownBy(() -> faults.on(ApiKey.FETCH).where(EndTxnRequestData.class, request -> true))
                .hasMessageContaining("Fetch has the class FetchRequestData, not EndTxnRequestData");
        assertThatThrownBy(() -> faults.on(ApiKey.END_TXN).answerAsOfNow()).hasMessageContaining("not for EndTxn");
        assertThatThrownBy(() -> faults.on(ApiKey.END_TXN).times(0)).hasMessageContaining("1 or more");
        assertThatThrownBy(() -> cluster.disconnectNodes(0, 0)).hasMessageContaining("two different nodes");
        assertThat(faults.rules()).isEmpty();
        cluster.faults().clear();
    }

    @Test
    void unusedRuleIsReported(ReferenceCluster cluster) {
        FaultRule unused = cluster.faults()
                .on(ApiKey.END_TXN)
                .transactionalId("orders-0")
                .times(2)
                .dropAfterHandling();
        cluster.faults().on(ApiKey.FETCH).topic("never").observe();

        assertThatThrownBy(() -> cluster.faults().verifyUsed())
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("EndTxn, transactional id orders-0, 2 times: drop after handling")
                .hasMessageNotContaining("Fetch");

        unused.remove();
        cluster.faults().verifyUsed();
    }

    @Test
    void exceptionOfASelectorIsReportedAtTheEnd(ReferenceCluster cluster) throws IOException {
        FaultRule rule = cluster.faults()
                .on(ApiKey.API_VERSIONS)
                .where(ApiVersionsRequestData.class, request -> {
                    throw new IllegalStateException("the test's own mistake");
                })
                .dropBeforeHandling();
        try (RawClient client = RawClient.of(cluster)) {
            assertThat(client.apiVersions().errorCode()).isZero();
        }
        rule.remove();

        assertThatThrownBy(() -> cluster.faults().verifyUsed()).hasRootCauseMessage("the test's own mistake");
        cluster.faults().clear();
    }

    private static Errors init(RawClient client) throws IOException {
        return Errors.forCode(client.send(RawClient.init("t"), 4, InitProducerIdResponseData.class)
                .errorCode());
    }
}
