package io.github.kafkatxn.contract.deadletter;

import static io.github.kafkatxn.contract.deadletter.DeadLettersContract.failure;
import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static io.github.kafkatxn.deadletter.LetterFilter.all;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.Fault;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.ClusterProbe;
import io.github.kafkatxn.contract.support.KafkaFixture;
import io.github.kafkatxn.contract.support.KafkaTarget;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ReferenceClusterTarget;
import io.github.kafkatxn.deadletter.DeadLetters;
import io.github.kafkatxn.deadletter.DeadLettersException;
import io.github.kafkatxn.deadletter.DeadLettersException.Kind;
import io.github.kafkatxn.deadletter.LetterProblems;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.TransactionalIdAuthorizationException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Stops a replay at its requests. A crashed call is one that waits forever; here it later even continues. */
@OnCluster(REFERENCE)
class DeadLettersFaultsTest extends KafkaFixture {
    /** Two transactions. */
    private static final int LETTERS = 510;

    @AfterEach
    void removeFaults() {
        cluster().faults().clear();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSecondOperatorTakesOverDuringACommit(boolean handled) {
        assertThat(takeOver(referenceTarget(), probe(), ApiKey.END_TXN, 2, handled))
                .isTrue();
    }

    @Tag("exhaustive")
    @ParameterizedTest
    @CsvSource({"1, INIT_PRODUCER_ID", "1, PRODUCE", "1, END_TXN", "2, INIT_PRODUCER_ID", "2, PRODUCE", "2, END_TXN"})
    void aSecondOperatorTakesOverAtEachRequest(int transactionVersion, ApiKey api) {
        try (var own = ReferenceClusterTarget.start(transactionVersion);
                var probe = new ClusterProbe(own)) {
            int request = 1;
            while (takeOver(own, probe, api, request, false) && takeOver(own, probe, api, request, true)) {
                request++;
            }
            assertThat(request).isGreaterThan(1);
        }
    }

    @Test
    void aFencedCallReportsItsProgress() {
        LetterTopics topics = new LetterTopics(referenceTarget(), probe(), 1);
        List<String> written = topics.fill(LETTERS);
        FaultRule commit = hold(referenceTarget(), topics, ApiKey.END_TXN, 3, false);
        var first = replayInBackground(topics);
        commit.awaitHit();

        DeadLetters.Handled second = topics.builder().build().replay(all());
        commit.remove();

        assertThat(first.join().kind()).isEqualTo(Kind.FENCED);
        assertThat(first.join().handled()).isEqualTo(500);
        assertThat(second.count()).isEqualTo(10);
        assertThat(topics.retried()).isEqualTo(written);
    }

    @Test
    void aCommitThatTheCoordinatorHasAlreadyAbortedIsFenced() {
        LetterTopics topics = new LetterTopics(referenceTarget(), probe(), 1);
        List<String> written = topics.fill(3);
        Fault commit = referenceTarget().cluster().faults().on(ApiKey.END_TXN).clientId(clientId(topics));
        commit.onCall(2).answerWith(Errors.INVALID_TXN_STATE);

        DeadLettersException failure = replayInBackground(topics).join();

        assertThat(failure.kind()).isEqualTo(Kind.FENCED);
        assertThat(topics.builder().build().replay(all()).count()).isEqualTo(3);
        assertThat(topics.retried()).isEqualTo(written);
    }

    @Test
    @Tag("exhaustive")
    void aCommitWithoutAnAnswerIsReportedAsInDoubt() {
        LetterTopics topics = new LetterTopics(referenceTarget(), probe(), 1);
        List<String> written = topics.fill(LETTERS);
        hold(referenceTarget(), topics, ApiKey.END_TXN, 3, true);
        DeadLetters letters = topics.builder()
                .clientProperty("client.id", topics.group)
                .timeout(Duration.ofSeconds(6))
                .build();

        DeadLettersException failure = failure(() -> letters.replay(all()));

        assertThat(failure.kind()).isEqualTo(Kind.UNAVAILABLE);
        assertThat(failure).hasMessageEndingWith("(replayed: 500, in doubt: 10)");
        assertThat(topics.builder().build().replay(all()).count()).isZero();
        assertThat(topics.retried()).isEqualTo(written);
    }

    @Test
    void aReplayEndsWhereTheTopicEndedAtItsBeginning() {
        LetterTopics topics = new LetterTopics(referenceTarget(), probe(), 1);
        List<String> written = topics.fill(3);
        FaultRule init = hold(referenceTarget(), topics, ApiKey.INIT_PRODUCER_ID, 1, false);
        var replay = replayInBackground(topics);
        init.awaitHit();

        topics.write(List.of(topics.letter("key", "later")));
        init.remove();

        assertThat(replay.join()).isNull();
        assertThat(topics.retried()).isEqualTo(written);
    }

    @Test
    void aDeadLetterTopicThatIsRecreatedDuringAReplayEndsIt() {
        LetterTopics topics = new LetterTopics(referenceTarget(), probe(), 1);
        topics.fill(3);
        FaultRule init = hold(referenceTarget(), topics, ApiKey.INIT_PRODUCER_ID, 1, false);
        var replay = replayInBackground(topics);
        init.awaitHit();

        probe().deleteTopic(topics.dead);
        probe().createTopic(topics.dead, 1);
        List<String> written = topics.fill(5);
        init.remove();

        assertThat(replay.join()).hasMessageContaining(topics.dead + " was deleted during this call");
        topics.builder().build().replay(all());
        assertThat(topics.retried()).isEqualTo(written);
    }

    @Test
    void anAbortedTransactionIsRepeatedAndBlamesNoLetter() {
        LetterTopics topics = new LetterTopics(referenceTarget(), probe(), 1);
        List<String> written = topics.fill(3);
        FaultRule fault = cluster()
                .faults()
                .on(ApiKey.PRODUCE)
                .topic(topics.retry)
                .once()
                .answerWith(Errors.TRANSACTION_ABORTABLE);

        DeadLetters.Handled result = topics.builder().build().replay(all());

        assertThat(fault.hits()).isOne();
        assertThat(result.problems().count()).isZero();
        assertThat(topics.retried()).isEqualTo(written);
    }

    @Test
    void aCallEndsIfNoBrokerAnswers() {
        LetterTopics topics = new LetterTopics(referenceTarget(), probe(), 1);
        cluster().faults().onAny().clientId(clientId(topics)).everyTime().hold();
        DeadLetters letters = topics.builder()
                .clientProperty("client.id", topics.group)
                .timeout(Duration.ofMillis(200))
                .build();

        DeadLettersException failure = failure(() -> letters.replay(all()));

        assertThat(failure.kind()).isEqualTo(Kind.UNAVAILABLE);
        assertThat(failure).hasMessageContaining(topics.dead);
    }

    @Test
    void theDocumentedPermissionsAreEnough() {
        try (var own = ReferenceClusterTarget.startWithAcls(2);
                var probe = new ClusterProbe(own)) {
            LetterTopics topics = new LetterTopics(own, probe, 1);
            List<String> written = topics.fill(2);
            DeadLetters letters = topics.builder().build();
            allow(own, probe, ResourceType.TOPIC, topics.dead, AclOperation.READ);
            allow(own, probe, ResourceType.TOPIC, topics.state, AclOperation.READ, AclOperation.DESCRIBE_CONFIGS);
            assertThat(letters.count(all()).total()).isEqualTo(2);

            allow(own, probe, ResourceType.TOPIC, topics.retry, AclOperation.WRITE);
            allow(own, probe, ResourceType.TOPIC, topics.state, AclOperation.WRITE);
            allow(own, probe, ResourceType.TRANSACTIONAL_ID, topics.group + "/", AclOperation.WRITE);
            DeadLettersException failure = failure(() -> letters.replay(all()));
            assertThat(failure.kind()).isEqualTo(Kind.CONFIGURATION);
            assertThat(failure).hasMessageContainingAll("create the state topic " + topics.state, "compact");

            allow(own, probe, ResourceType.TOPIC, topics.state, AclOperation.CREATE);
            letters.replay(all());
            assertThat(topics.retried()).isEqualTo(written);
        }
    }

    /** With Describe, the broker refuses the producer. Without it, the broker already refuses to describe the id. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRefusedIdNamesThePrefixToGrant(boolean mayDescribe) {
        try (var own = ReferenceClusterTarget.startWithAcls(2);
                var probe = new ClusterProbe(own)) {
            LetterTopics topics = new LetterTopics(own, probe, 1);
            topics.fill(2);
            allow(own, probe, ResourceType.TOPIC, topics.dead, AclOperation.READ);
            allow(own, probe, ResourceType.TOPIC, topics.retry, AclOperation.WRITE);
            allow(own, probe, ResourceType.TOPIC, topics.state, AclOperation.ALL);
            if (mayDescribe) {
                allow(own, probe, ResourceType.TRANSACTIONAL_ID, topics.group + "/", AclOperation.DESCRIBE);
            }

            DeadLettersException failure =
                    failure(() -> topics.builder().build().replay(all()));

            assertThat(failure.kind()).isEqualTo(Kind.CONFIGURATION);
            assertThat(failure)
                    .hasMessageContaining(topics.group + "/ with the pattern type PREFIXED")
                    .hasCauseInstanceOf(TransactionalIdAuthorizationException.class);
        }
    }

    @Test
    void aFirstReplayNeedsNoPermissionForTheDefaultStateTopic() {
        try (var own = ReferenceClusterTarget.startWithAcls(2);
                var probe = new ClusterProbe(own)) {
            LetterTopics topics = new LetterTopics(own, probe, 1);
            List<String> written = topics.fill(2);
            allow(own, probe, ResourceType.TOPIC, topics.dead, AclOperation.READ);
            allow(own, probe, ResourceType.TOPIC, topics.retry, AclOperation.WRITE);
            allow(own, probe, ResourceType.TOPIC, "own-state", AclOperation.ALL);
            allow(own, probe, ResourceType.TRANSACTIONAL_ID, topics.group + "/", AclOperation.WRITE);

            topics.builder().stateTopic("own-state").build().replay(all());

            assertThat(topics.retried()).isEqualTo(written);
        }
    }

    @Test
    void oldRecordsOfAnotherFrameworkDoNotHideALetterThatWasNotSent() {
        LetterTopics topics = new LetterTopics(referenceTarget(), probe(), 1);
        topics.write(Collections.nCopies(150, new ProducerRecord<>(topics.dead, "old")));
        topics.write(List.of(topics.letter("key", "x".repeat(5_000))));
        probe().configure(ConfigResource.Type.TOPIC, topics.retry, Map.of("max.message.bytes", "100"));
        DeadLetters letters = topics.builder().build();
        assertThat(letters.count(all()).problems().first()).as("one reason").hasSize(100);

        LetterProblems problems = letters.replay(all()).problems();

        assertThat(problems.count()).isEqualTo(151);
        assertThat(problems.first()).hasSize(100).last().satisfies(problem -> {
            assertThat(problem.offset()).isEqualTo(150);
            assertThat(problem.reason()).contains("cannot be sent");
        });
    }

    /** {@return whether the first call has sent that many requests} */
    private static boolean takeOver(
            ReferenceClusterTarget target, ClusterProbe probe, ApiKey api, int request, boolean handled) {
        LetterTopics topics = new LetterTopics(target, probe, 1);
        List<String> written = topics.fill(LETTERS);
        FaultRule held = hold(target, topics, api, request, handled);
        var first = replayInBackground(topics);
        eventually("request " + request).until(() -> held.hits() > 0 || first.isDone());

        topics.builder().build().replay(all());
        assertThat(topics.retried()).as("after %s %d", api, request).isEqualTo(written);
        held.remove();
        first.join();

        assertThat(topics.retried()).as("after the late %s %d", api, request).isEqualTo(written);
        return held.hits() > 0;
    }

    private static FaultRule hold(
            ReferenceClusterTarget target, LetterTopics topics, ApiKey api, int request, boolean handled) {
        Fault fault =
                target.cluster().faults().on(api).clientId(clientId(topics)).onCall(request);
        return handled ? fault.holdAnswer() : fault.hold();
    }

    private static String clientId(LetterTopics topics) {
        return topics.group + "-dead-letters";
    }

    /** {@return the failure of the replay, or null} */
    private static CompletableFuture<DeadLettersException> replayInBackground(LetterTopics topics) {
        DeadLetters letters =
                topics.builder().clientProperty("client.id", topics.group).build();
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        letters.replay(all());
                        return null;
                    } catch (DeadLettersException e) {
                        return e;
                    }
                },
                OWN_THREAD);
    }

    private static void allow(
            KafkaTarget target, ClusterProbe probe, ResourceType type, String name, AclOperation... operations) {
        var pattern = new ResourcePattern(
                type, name, type == ResourceType.TOPIC ? PatternType.LITERAL : PatternType.PREFIXED);
        for (AclOperation operation : operations) {
            var entry =
                    new AccessControlEntry(target.principal().orElseThrow(), "*", operation, AclPermissionType.ALLOW);
            get(probe.admin()
                    .createAcls(List.of(new AclBinding(pattern, entry)))
                    .all());
        }
    }
}
