package io.github.kafkatxn.jdbc;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.OnCluster;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;

@OnCluster(REFERENCE)
class LostMarkerTest extends LostMarkerContract {
    private volatile FaultRule skipped;

    @Override
    int healthyBroker() {
        return 0;
    }

    @Override
    int failingBroker() {
        return 1;
    }

    /** After this error, a coordinator gives up the marker, and completes the transaction. */
    @Override
    void beginLosingMarkers(TopicPartition partition) {
        skipped = cluster()
                .faults()
                .on(ApiKey.WRITE_TXN_MARKERS)
                .topic(partition.topic())
                .everyTime()
                .answerWith(Errors.UNSUPPORTED_FOR_MESSAGE_FORMAT);
    }

    @Override
    void endLosingMarkers() {
        skipped.remove();
    }
}
