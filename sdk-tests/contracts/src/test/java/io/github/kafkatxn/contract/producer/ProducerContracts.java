package io.github.kafkatxn.contract.producer;

import io.github.kafkatxn.contract.producer.pool.PoolContract;
import io.github.kafkatxn.contract.support.OnCluster;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/**
 * Runs all contracts of the producer that need no special broker settings on one target.
 *
 * <p>A subclass chooses the cluster with {@link OnCluster}.
 */
public abstract class ProducerContracts {

    @Nested
    public class Commit extends CommitContract {}

    @Nested
    class Fencing extends FencingContract {}

    @Nested
    @Tag("client-side")
    class Usage extends ProducerUsageContract {}

    @Nested
    public class Offsets extends OffsetsContract {}

    @Nested
    class RecreatedTopic extends RecreatedTopicContract {}

    @Nested
    public class Group extends StaleGroupMetadataContract {}

    @Nested
    class Checkpoint extends CheckpointContract {}

    @Nested
    class Records extends RecordContract {}

    @Nested
    class RefusedRecord extends RefusedRecordContract {}

    @Nested
    class Delivery extends DeliveryContract {}

    @Nested
    @Tag("client-side")
    class Callback extends CallbackContract {}

    @Nested
    class Close extends CloseContract {}

    @Nested
    class Init extends InitContract {}

    @Nested
    class CloseRace extends CloseRaceContract {}

    @Nested
    class Pool extends PoolContract {}
}
