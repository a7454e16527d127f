package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;

import io.github.kafkatxn.contract.support.OnCluster;
import org.junit.jupiter.api.Tag;

/** With {@code transaction.version} 1, the brokers do not check the topic id of an offset. */
@Tag("nightly")
@OnCluster(value = REFERENCE, transactionVersion = 1)
class UnnoticedRecreationVersion1Test extends UnnoticedRecreationTest {}
