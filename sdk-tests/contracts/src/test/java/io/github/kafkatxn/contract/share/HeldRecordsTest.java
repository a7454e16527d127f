package io.github.kafkatxn.contract.share;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.APACHE_KAFKA;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.processor.OutageException;
import io.github.kafkatxn.processor.ShareProcessor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs {@link HeldRecordsContract} with a ledger, and with acknowledgements in transactions (KIP-1289). */
class HeldRecordsTest {

    @Nested
    @OnCluster(value = REFERENCE, shareVersion = 2)
    class WithALedger extends HeldRecordsContract {
        @Override
        protected boolean usesLedger() {
            return true;
        }

        @Test
        @Tag("exhaustive")
        void theGuardWarnsIfALaneCannotAcquireBesideWaitingRecords() {
            Topics topics = shareTopics(1);
            feed(topics, 0, 1);
            try (CapturedLog log = new CapturedLog()) {
                ShareProcessor processor = startShare(
                        topics,
                        withLongTimeouts(settings(topics))
                                .maxDeadLettersInARow(10)
                                .consumerProperty("fetch.max.wait.ms", 2_100)
                                .consumerProperty("max.poll.interval.ms", 6_000),
                        topics.copy());
                awaitAcknowledged(processor, topics);

                assertThat(log.lines("cannot acquire records while others wait"))
                        .filteredOn(line -> line.contains(topics.group()))
                        .hasSize(1);
            }
        }

        /** The new leader knows no lock, so the lane receives a record that it still holds. */
        @Test
        void aNewDeliveryReplacesAWaitingRecord() {
            Topics topics = shareTopics(1);
            cluster().moveLeader(topics.partition(0), 0);
            feed(topics, 0, 3);
            AtomicBoolean outage = new AtomicBoolean(true);
            ProcessorEvents events = new ProcessorEvents();
            ShareProcessor processor =
                    startShare(topics, withLongTimeouts(settings(topics)).listener(events), (record, outputs) -> {
                        if (outage.get() && record.offset() == 0) {
                            throw new OutageException("down");
                        }
                        topics.copy().transform(record, outputs);
                    });
            whileRunning(processor, () -> events.processed() == 2);

            cluster().moveLeader(topics.partition(0), 1);
            feed(topics, 0, 3);
            whileRunning(processor, () -> events.processed() == 5);
            outage.set(false);

            awaitAcknowledged(processor, topics);
            assertThat(assertEachOnceInAnyOrder(topics)).hasSize(6);
        }
    }

    @Nested
    @OnCluster(value = REFERENCE, shareVersion = 3)
    class WithKip1289 extends HeldRecordsContract {}

    @Nested
    @Tag("exhaustive")
    @OnCluster(APACHE_KAFKA)
    class OnApacheKafka extends HeldRecordsContract {
        @Override
        protected boolean usesLedger() {
            return true;
        }
    }
}
