package io.github.kafkatxn.contract.suite;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;

import io.github.kafkatxn.contract.promise.PromiseContracts;
import io.github.kafkatxn.contract.support.OnCluster;

/** The promises of processors and loops on the reference cluster with {@code transaction.version} 2. */
@OnCluster(REFERENCE)
class PromisesOnReferenceClusterVersion2Test extends PromiseContracts {}
