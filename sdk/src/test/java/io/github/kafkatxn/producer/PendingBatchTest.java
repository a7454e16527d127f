package io.github.kafkatxn.producer;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.internal.wire.Deadline;
import io.github.kafkatxn.result.ErrorClassifier;
import io.github.kafkatxn.result.ErrorClassifier.Condition;
import io.github.kafkatxn.result.Operation;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PendingBatchTest {

    @Test
    void aMissedDeadlineNamesTheMetadataOfATopicUntilTheClientKnowsIt() {
        for (boolean known : List.of(false, true)) {
            PendingBatch batch = new PendingBatch(
                    List.of(new ProducerRecord<>("out", new byte[0])), Deadline.in(Duration.ZERO), null);
            batch.startSending(ProducerSettings.builder()
                    .bootstrapServers("localhost:1")
                    .transactionalId("pool")
                    .build());
            if (known) {
                batch.metadataArrived();
            }

            assertThat(batch.await(() -> ""))
                    .asString()
                    .contains(known ? "topics [out]. " : "waited for their metadata");
        }
    }

    @Test
    void aMissingTopicReplacesTheListOfPossibleCauses() {
        var timeout = new TimeoutException("Topic out not present in metadata", new UnknownTopicOrPartitionException());
        PendingBatch batch =
                new PendingBatch(List.of(new ProducerRecord<>("out", new byte[0])), Deadline.in(Duration.ZERO), null);
        batch.startSending(ProducerSettings.builder()
                .bootstrapServers("localhost:1")
                .transactionalId("pool")
                .build());

        batch.failed(ErrorClassifier.classify(Operation.SEND, timeout, Condition.USABLE));

        assertThat(batch.await(() -> ""))
                .asString()
                .contains("Next: create the topic")
                .doesNotContain("quota");
    }

    /** Each part costs a request, so an ordinary batch must have only one. A record is written as topic:bytes. */
    @ParameterizedTest
    @CsvSource({
        "a:1 a:5000 a:1 a:7000, 1",
        "a:20000 b:1 a:30000 b:1, 1",
        "a:20000 a:1, 2",
        "a:1 a:20000, 2",
        "a:20000 a:1 a:20000 a:1 a:10000 a:1, 2",
        "a:20000 a:1 a:30000 a:1, 4"
    })
    void onlyATinyRecordNextToTheLargestOneOfItsTopicNeedsAnotherPart(String sizes, int expected) {
        List<ProducerRecord<byte[], byte[]>> records = Stream.of(sizes.split(" "))
                .map(each -> new ProducerRecord<byte[], byte[]>(
                        each.substring(0, 1), new byte[Integer.parseInt(each.substring(2))]))
                .toList();

        var parts = new PendingBatch(records, Deadline.in(Duration.ofMinutes(1)), null).parts();

        assertThat(parts).hasSize(expected);
        assertThat(parts.stream().flatMap(List::stream)).containsExactlyElementsOf(records);
    }
}
