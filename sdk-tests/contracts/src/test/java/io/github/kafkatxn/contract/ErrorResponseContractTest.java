package io.github.kafkatxn.contract;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;

/** Runs {@link ErrorResponseContract} with both transaction versions. */
class ErrorResponseContractTest {

    @Nested
    @TestInstance(Lifecycle.PER_CLASS)
    @Tag("exhaustive")
    class UnderTransactionVersion1 extends ErrorResponseContract {
        @AutoClose
        private final ReferenceClusterTarget target = ReferenceClusterTarget.start(1);

        @Override
        protected ReferenceClusterTarget target() {
            return target;
        }
    }

    @Nested
    @TestInstance(Lifecycle.PER_CLASS)
    class UnderTransactionVersion2 extends ErrorResponseContract {
        @AutoClose
        private final ReferenceClusterTarget target = ReferenceClusterTarget.start(2);

        @Override
        protected ReferenceClusterTarget target() {
            return target;
        }
    }
}
