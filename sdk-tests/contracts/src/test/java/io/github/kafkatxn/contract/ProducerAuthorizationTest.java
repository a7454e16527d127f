package io.github.kafkatxn.contract;

import io.github.kafkatxn.apache.ApacheKafka;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** Runs {@link ProducerAuthorizationContract} on clusters with ACLs. */
class ProducerAuthorizationTest {
    private static final String USER = "alice";

    @Nested
    @Tag("exhaustive")
    class OnReferenceClusterVersion1 extends ProducerAuthorizationContract {
        @AutoClose
        private final ReferenceClusterTarget target = ReferenceClusterTarget.startWithAcls(1);

        @Override
        protected KafkaTarget target() {
            return target;
        }
    }

    @Nested
    class OnReferenceClusterVersion2 extends ProducerAuthorizationContract {
        @AutoClose
        private final ReferenceClusterTarget target = ReferenceClusterTarget.startWithAcls(2);

        @Override
        protected KafkaTarget target() {
            return target;
        }
    }

    @Nested
    @Tag("exhaustive")
    class OnApacheKafkaVersion1 extends ProducerAuthorizationContract {
        @AutoClose
        private final ApacheKafka kafka = start(1);

        @Override
        protected KafkaTarget target() {
            return new ApacheKafkaTarget(kafka, 1, USER);
        }
    }

    @Nested
    @Tag("exhaustive")
    class OnApacheKafkaVersion2 extends ProducerAuthorizationContract {
        @AutoClose
        private final ApacheKafka kafka = start(2);

        @Override
        protected KafkaTarget target() {
            return new ApacheKafkaTarget(kafka, 2, USER);
        }
    }

    private static ApacheKafka start(int transactionVersion) {
        return ApacheKafka.builder()
                .transactionVersion(transactionVersion)
                .user(USER, "alice-secret")
                .quickStart()
                .start();
    }
}
