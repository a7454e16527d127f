package io.github.kafkatxn.contract;

import io.github.kafkatxn.processor.Guarantee;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** Runs {@link ShareProcessorContract} on clusters with and without acknowledgements in transactions (KIP-1289). */
class ShareProcessorTest {

    @Nested
    class OnReferenceCluster extends OnReferenceClusterOfVersion {
        OnReferenceCluster() {
            super(3, Guarantee.EXACTLY_ONCE);
        }
    }

    @Nested
    @Tag("exhaustive")
    class OnReferenceClusterWithoutTheKip extends OnReferenceClusterOfVersion {
        OnReferenceClusterWithoutTheKip() {
            super(2, Guarantee.AT_LEAST_ONCE);
        }
    }

    @Nested
    @Tag("exhaustive")
    class OnApacheKafka extends ShareProcessorContract {
        private final KafkaTarget target = ApacheKafkaTarget.shared(2);

        @Override
        protected KafkaTarget target() {
            return target;
        }

        @Override
        protected Guarantee guarantee() {
            return Guarantee.AT_LEAST_ONCE;
        }
    }

    abstract static class OnReferenceClusterOfVersion extends ShareProcessorContract {
        @AutoClose
        private final ReferenceClusterTarget target;

        private final Guarantee guarantee;

        OnReferenceClusterOfVersion(int shareVersion, Guarantee guarantee) {
            this.target = ReferenceClusterTarget.startWithShareVersion(shareVersion);
            this.guarantee = guarantee;
        }

        @Override
        protected KafkaTarget target() {
            return target;
        }

        @Override
        protected Guarantee guarantee() {
            return guarantee;
        }
    }
}
