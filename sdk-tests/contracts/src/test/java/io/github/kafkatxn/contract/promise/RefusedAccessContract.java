package io.github.kafkatxn.contract.promise;

import io.github.kafkatxn.contract.support.Acls;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** An ACL refuses a working application for a short time. The target must have ACLs. */
abstract class RefusedAccessContract extends PromiseFixture {

    @ParameterizedTest
    @EnumSource
    void theApplicationContinuesWhenItMayWriteAgain(ApplicationKind kind) {
        Topics topics = topics(2);
        try (Acls acls = new Acls(
                probe().admin(), target().clientConfig(), target().principal().orElseThrow())) {
            acls.grant(ResourceType.TRANSACTIONAL_ID, "*", AclOperation.WRITE);
            acls.grant(ResourceType.GROUP, topics.group(), AclOperation.READ);
            acls.grant(ResourceType.TOPIC, topics.in(), AclOperation.READ);
            acls.grant(ResourceType.TOPIC, topics.out(), AclOperation.WRITE);
            acls.grant(ResourceType.TOPIC, topics.deadLetters(), AclOperation.WRITE);
            ProcessorEvents events = new ProcessorEvents();
            Application application = startWorking(topics, copy(kind, topics).listener(events));

            acls.revoke(ResourceType.TOPIC, topics.out(), AclOperation.WRITE);
            feedAll(topics, 5);
            whileRunning(application, () -> events.repeats().size() > 5);
            acls.grant(ResourceType.TOPIC, topics.out(), AclOperation.WRITE);

            assertContinues(application, topics);
        }
    }
}
