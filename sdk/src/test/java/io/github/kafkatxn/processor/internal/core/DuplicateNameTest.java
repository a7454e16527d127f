package io.github.kafkatxn.processor.internal.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.result.ErrorClassifier;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DuplicateNameTest {

    @ParameterizedTest
    @CsvSource({"0, 6", "1, 12"})
    void theFencingsOfEitherProducerAloneStopTheLane(int producer, int fencings) {
        DuplicateName name = new DuplicateName(new CommitRules(CommitRules.Evidence.OFFSETS, 0, "a"), producer);
        var transaction = new TransactionContents(producer, 0, Long.MAX_VALUE, 1, false, Packing.ORDINARY);
        TxnError fenced = ErrorClassifier.classify(
                Operation.COMMIT, new ProducerFencedException("fenced"), ErrorClassifier.Condition.USABLE);

        for (int i = 1; i < fencings; i++) {
            assertThat(name.after(transaction, fenced, i)).isNull();
        }

        assertThat(name.after(transaction, fenced, fencings))
                .extracting(StopReason::kind)
                .isEqualTo(StopReason.Kind.DUPLICATE_INSTANCE_NAME);
    }
}
