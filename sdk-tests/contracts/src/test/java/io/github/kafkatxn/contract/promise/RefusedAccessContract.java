package io.github.kafkatxn.contract.promise;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.Acls;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.StopReason;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** An application lacks an ACL, at its start or for a short time. The target must have ACLs. */
abstract class RefusedAccessContract extends PromiseFixture {

    @ParameterizedTest
    @ExceptPoll
    void theApplicationContinuesWhenItMayWriteAgain(ApplicationKind kind) {
        Topics topics = topics(2);
        try (Acls acls = acls()) {
            allowAllButTheInput(acls, topics);
            acls.grant(ResourceType.TOPIC, topics.in(), AclOperation.READ);
            ProcessorEvents events = new ProcessorEvents();
            Application application = startWorking(topics, copy(kind, topics).listener(events));

            acls.revoke(ResourceType.TOPIC, topics.out(), AclOperation.WRITE);
            feedAll(topics, 5);
            whileRunning(application, () -> events.repeats().size() > 5);
            acls.grant(ResourceType.TOPIC, topics.out(), AclOperation.WRITE);

            assertContinues(application, topics);
        }
    }

    @ParameterizedTest
    @EnumSource
    void aForbiddenInputIsNamed(ApplicationKind kind) {
        Topics topics = topics(1);
        try (Acls acls = acls()) {
            allowAllButTheInput(acls, topics);

            String message = awaitStop(start(copy(kind, topics)), StopReason.Kind.CONFIGURATION);

            assertThat(message).contains(topics.in());
        }
    }

    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.EXCLUDE,
            names = {"LIST_LOOP", "POLL"})
    void deadLettersNeedNoAclForTheSettingsOfTheirTopic(ApplicationKind kind) {
        Topics topics = topics(1);
        feed(topics, 0, 3);
        try (Acls acls = acls()) {
            allowAllButTheInput(acls, topics);
            acls.grant(ResourceType.TOPIC, topics.in(), AclOperation.READ);

            start(withDefaults(kind, topics).on(topics.input(), (record, outputs) -> {
                throw new RejectedRecordException("bad");
            }));

            awaitLagZero(topics);
        }
        assertThat(probe().committedValues(topics.deadLetters())).isEqualTo(topics.fed());
    }

    private Acls acls() {
        return new Acls(
                probe().admin(), target().clientConfig(), target().principal().orElseThrow());
    }

    private static void allowAllButTheInput(Acls acls, Topics topics) {
        acls.grant(ResourceType.TRANSACTIONAL_ID, "*", AclOperation.WRITE);
        acls.grant(ResourceType.GROUP, topics.group(), AclOperation.READ);
        acls.grant(ResourceType.TOPIC, topics.out(), AclOperation.WRITE);
        acls.grant(ResourceType.TOPIC, topics.deadLetters(), AclOperation.WRITE);
    }
}
