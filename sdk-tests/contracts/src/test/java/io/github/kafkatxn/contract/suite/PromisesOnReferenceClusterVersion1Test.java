package io.github.kafkatxn.contract.suite;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;

import io.github.kafkatxn.contract.promise.PromiseContracts;
import io.github.kafkatxn.contract.support.OnCluster;
import org.junit.jupiter.api.Tag;

/** The promises of processors and loops on the reference cluster with {@code transaction.version} 1. */
@Tag("nightly")
@OnCluster(value = REFERENCE, transactionVersion = 1)
class PromisesOnReferenceClusterVersion1Test extends PromiseContracts {}
