package io.github.kafkatxn.contract.share;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.APACHE_KAFKA;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;

import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.processor.Guarantee;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** Runs {@link ShareProcessorContract} on clusters with and without acknowledgements in transactions (KIP-1289). */
class ShareProcessorTest {

    @Nested
    @OnCluster(value = REFERENCE, shareVersion = 3)
    class OnReferenceCluster extends OnReferenceClusterOfVersion {
        OnReferenceCluster() {
            super(Guarantee.EXACTLY_ONCE);
        }
    }

    @Nested
    @Tag("nightly")
    @OnCluster(value = REFERENCE, shareVersion = 2)
    class OnReferenceClusterWithoutTheKip extends OnReferenceClusterOfVersion {
        OnReferenceClusterWithoutTheKip() {
            super(Guarantee.AT_LEAST_ONCE);
        }
    }

    @Nested
    @Tag("exhaustive")
    @OnCluster(APACHE_KAFKA)
    class OnApacheKafka extends ShareProcessorContract {
        @Override
        protected Guarantee guarantee() {
            return Guarantee.AT_LEAST_ONCE;
        }
    }

    abstract static class OnReferenceClusterOfVersion extends ShareProcessorContract {
        private final Guarantee guarantee;

        OnReferenceClusterOfVersion(Guarantee guarantee) {
            this.guarantee = guarantee;
        }

        @Override
        protected Guarantee guarantee() {
            return guarantee;
        }
    }
}
