package io.github.kafkatxn.contract.deadletter;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.APACHE_KAFKA;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;

import io.github.kafkatxn.contract.support.OnCluster;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** Runs {@link LetterHintsContract}. */
class LetterHintsTest {

    @Nested
    @OnCluster(REFERENCE)
    class OnReferenceCluster extends LetterHintsContract {}

    @Nested
    @Tag("nightly")
    @OnCluster(APACHE_KAFKA)
    class OnApacheKafka extends LetterHintsContract {}
}
