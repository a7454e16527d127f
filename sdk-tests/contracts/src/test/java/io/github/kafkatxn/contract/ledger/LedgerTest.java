package io.github.kafkatxn.contract.ledger;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.APACHE_KAFKA;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;

import io.github.kafkatxn.contract.share.ShareProcessorContract;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.processor.Guarantee;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** Runs the contracts of the ledger, and the contract of every {@code ShareProcessor} with a ledger. */
class LedgerTest {

    @Nested
    @OnCluster(value = REFERENCE, shareVersion = 2)
    class OnReferenceCluster extends LedgerContract {}

    @Nested
    @Tag("exhaustive")
    @OnCluster(APACHE_KAFKA)
    class OnApacheKafka extends LedgerContract {}

    @Nested
    @Tag("nightly")
    @OnCluster(value = APACHE_KAFKA, transactionVersion = 1)
    class OnApacheKafkaWithTransactionVersion1 extends LedgerContract {}

    @Nested
    @OnCluster(value = REFERENCE, shareVersion = 2)
    class OperationsOnReferenceCluster extends LedgerOperationsContract {}

    @Nested
    @Tag("exhaustive")
    @OnCluster(APACHE_KAFKA)
    class OperationsOnApacheKafka extends LedgerOperationsContract {}

    /** A processor uses its ledger also if the brokers have KIP-1289. */
    @Nested
    @Tag("nightly")
    @OnCluster(value = REFERENCE, shareVersion = 3)
    class EveryShareProcessorWithKip1289 extends ShareProcessorContract {
        @Override
        protected boolean usesLedger() {
            return true;
        }

        @Override
        protected Guarantee guarantee() {
            return Guarantee.EXACTLY_ONCE;
        }
    }
}
