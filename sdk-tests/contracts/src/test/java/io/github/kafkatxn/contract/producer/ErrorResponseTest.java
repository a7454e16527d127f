package io.github.kafkatxn.contract.producer;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;

import io.github.kafkatxn.contract.support.OnCluster;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;

/** Runs {@link ErrorResponseContract} with both transaction versions. */
class ErrorResponseTest {

    @Nested
    @TestInstance(Lifecycle.PER_CLASS)
    @Tag("nightly")
    @OnCluster(value = REFERENCE, transactionVersion = 1)
    class UnderTransactionVersion1 extends ErrorResponseContract {}

    @Nested
    @TestInstance(Lifecycle.PER_CLASS)
    @OnCluster(REFERENCE)
    class UnderTransactionVersion2 extends ErrorResponseContract {}
}
