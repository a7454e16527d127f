package io.github.kafkatxn.contract.promise;

import io.github.kafkatxn.contract.support.OnCluster;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** Runs the promises that need no scripted fault on one target. A subclass chooses it with {@link OnCluster}. */
public abstract class PromiseContracts {

    @Nested
    class FailingCode extends FailingCodeContract {}

    @Nested
    @Tag("client-side")
    class Attempts extends AttemptsContract {}

    @Nested
    public class Positions extends PositionsContract {}

    @Nested
    class DeletedInputTopic extends DeletedInputTopicContract {}

    @Nested
    class WaitingPartition extends WaitingPartitionContract {}

    @Nested
    class Members extends MembersContract {}

    @Nested
    @Tag("client-side")
    class Backlog extends BacklogContract {}

    @Nested
    class BrokenDeployment extends BrokenDeploymentContract {}

    @Nested
    class DeadLetterTopic extends DeadLetterTopicContract {}

    @Nested
    class OtherSystem extends OtherSystemContract {}

    @Nested
    @Tag("client-side")
    class IntendedDifferences extends IntendedDifferencesContract {}
}
