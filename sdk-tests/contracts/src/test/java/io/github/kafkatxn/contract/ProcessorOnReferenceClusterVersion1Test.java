package io.github.kafkatxn.contract;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;

/** The processor's contracts on the reference cluster with {@code transaction.version} 1. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("exhaustive")
class ProcessorOnReferenceClusterVersion1Test extends ProcessorContracts {
    @AutoClose
    private final ReferenceClusterTarget target = ReferenceClusterTarget.start(1);

    @Override
    protected KafkaTarget target() {
        return target;
    }
}
