package io.github.kafkatxn.contract.processor;

import io.github.kafkatxn.contract.commit.ProcessorFencingContract;
import io.github.kafkatxn.contract.commit.ProcessorInDoubtContract;
import io.github.kafkatxn.contract.deadletter.ProcessorDeadLetterContract;
import io.github.kafkatxn.contract.failure.ProcessorRepeatContract;
import io.github.kafkatxn.contract.group.ProcessorRebalanceContract;
import io.github.kafkatxn.contract.stop.ProcessorStopContract;
import io.github.kafkatxn.contract.support.OnCluster;
import org.junit.jupiter.api.Nested;

/**
 * Runs all contracts of the processor that need no special broker settings on one target.
 *
 * <p>A subclass chooses the cluster with {@link OnCluster}.
 */
public abstract class ProcessorContracts {

    @Nested
    public class Basics extends ProcessorBasicsContract {}

    @Nested
    class DeadLetters extends ProcessorDeadLetterContract {}

    @Nested
    class Repeat extends ProcessorRepeatContract {}

    @Nested
    class Stop extends ProcessorStopContract {}

    @Nested
    class Usage extends ProcessorUsageContract {}

    @Nested
    class Fencing extends ProcessorFencingContract {}

    @Nested
    class Rebalance extends ProcessorRebalanceContract {}

    @Nested
    class InDoubt extends ProcessorInDoubtContract {}
}
