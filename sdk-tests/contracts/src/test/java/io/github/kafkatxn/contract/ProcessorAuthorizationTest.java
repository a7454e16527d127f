package io.github.kafkatxn.contract;

import io.github.kafkatxn.apache.ApacheKafka;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** Runs {@link ProcessorAuthorizationContract} on clusters with ACLs. */
class ProcessorAuthorizationTest {

    @Nested
    @Tag("exhaustive")
    class OnReferenceClusterVersion1 extends ProcessorAuthorizationContract {
        @AutoClose
        private final ReferenceClusterTarget target = ReferenceClusterTarget.startWithAcls(1);

        @Override
        protected KafkaTarget target() {
            return target;
        }
    }

    @Nested
    class OnReferenceClusterVersion2 extends ProcessorAuthorizationContract {
        @AutoClose
        private final ReferenceClusterTarget target = ReferenceClusterTarget.startWithAcls(2);

        @Override
        protected KafkaTarget target() {
            return target;
        }
    }

    @Nested
    @Tag("exhaustive")
    class OnApacheKafka extends ProcessorAuthorizationContract {
        @AutoClose
        private final ApacheKafka kafka = ApacheKafka.builder()
                .user("worker", "worker-secret")
                .quickStart()
                .start();

        @Override
        protected KafkaTarget target() {
            return new ApacheKafkaTarget(kafka, 2, "worker");
        }
    }
}
