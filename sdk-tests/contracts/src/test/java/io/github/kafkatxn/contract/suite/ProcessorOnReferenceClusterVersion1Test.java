package io.github.kafkatxn.contract.suite;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;

import io.github.kafkatxn.contract.processor.ProcessorContracts;
import io.github.kafkatxn.contract.support.OnCluster;
import org.junit.jupiter.api.Tag;

/** The processor's contracts on the reference cluster with {@code transaction.version} 1. */
@Tag("nightly")
@OnCluster(value = REFERENCE, transactionVersion = 1)
class ProcessorOnReferenceClusterVersion1Test extends ProcessorContracts {}
