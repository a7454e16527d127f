package io.github.kafkatxn.contract.promise;

import io.github.kafkatxn.contract.support.OnCluster;
import org.junit.jupiter.api.Nested;

/** Runs the promises that need no scripted fault on one target. A subclass chooses it with {@link OnCluster}. */
public abstract class PromiseContracts {

    @Nested
    class FailingCode extends FailingCodeContract {}

    @Nested
    public class Positions extends PositionsContract {}

    @Nested
    class DeletedInputTopic extends DeletedInputTopicContract {}

    @Nested
    class Members extends MembersContract {}

    @Nested
    class Backlog extends BacklogContract {}

    @Nested
    class BrokenDeployment extends BrokenDeploymentContract {}

    @Nested
    class OtherSystem extends OtherSystemContract {}

    @Nested
    class IntendedDifferences extends IntendedDifferencesContract {}
}
