package io.github.kafkatxn.contract.failure;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.contract.support.WithThreeNodes;
import io.github.kafkatxn.processor.BatchTransform;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Topic;
import java.net.ConnectException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The system that a batch transform calls is unavailable for a moment. */
@WithThreeNodes
@Timeout(180)
class BatchOutageTest {
    private static final Topic<String, String> IN = Topic.of("in", Serdes::String, Serdes::String);
    private static final Topic<String, String> OUT = Topic.of("out", Serdes::String, Serdes::String);

    @Test
    void theTransformReceivesBatchesAgainAfterTheOutage(ReferenceCluster kafka) {
        kafka.createTopics("in:1", "out:1");
        List<String> values = IntStream.range(0, 100).mapToObj(String::valueOf).toList();
        values.forEach(value -> kafka.produce("in", null, value));
        List<Integer> sizes = new CopyOnWriteArrayList<>();

        process(kafka, (records, outputs) -> {
            sizes.add(records.size());
            if (sizes.size() <= 2) {
                throw new ConnectException("Connection refused");
            }
            records.forEach(record -> outputs.send(OUT, null, record.value()));
        });

        assertThat(sizes).containsExactly(100, 1, 1, 99);
        assertThat(kafka.records("out")).extracting(TopicRecord::value).containsExactlyElementsOf(values);
    }

    /** Each batch uses all permits of a service, so the next call fails too. */
    @Test
    void aBatchThatExceedsARateLimitIsRepeatedOnlyOnce(ReferenceCluster kafka) {
        kafka.createTopics("in:1");
        IntStream.range(0, 20).forEach(value -> kafka.produce("in", null, "order"));
        List<Integer> batches = new CopyOnWriteArrayList<>();
        AtomicBoolean exhausted = new AtomicBoolean();

        process(kafka, (records, outputs) -> {
            if (records.size() > 1) {
                batches.add(records.size());
            }
            if (exhausted.getAndSet(records.size() > 1) || records.size() > 1) {
                throw new ConnectException("Too many requests");
            }
        });

        assertThat(batches).containsExactly(20, 19);
    }

    /**
     * A broker rejects the batch of a and b, and the outage begins when a is tried again. So b joins a new batch. If c
     * has its outputs by then, that batch must end before c.
     */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRecordOfARejectedBatchHasItsOutputsOnceAndInOrder(boolean earlyC, ReferenceCluster kafka) {
        kafka.createTopics("in:1", "out:1");
        kafka.produce("in", null, "a");
        kafka.produce("in", null, "b");
        kafka.faults().on(ApiKey.PRODUCE).topic("out").everyTime().answerWith(Errors.INVALID_RECORD);
        AtomicInteger callsForA = new AtomicInteger();

        process(kafka, (records, outputs) -> {
            int call = records.get(0).offset() == 0 ? callsForA.incrementAndGet() : 0;
            if (call == (earlyC ? 1 : 2)) {
                addAndAwaitFetch(kafka, "c", 2);
            }
            if (call == 2) {
                kafka.faults().clear();
                addAndAwaitFetch(kafka, "d", 3);
                throw new ConnectException("Connection refused");
            }
            records.forEach(record -> outputs.send(OUT, null, record.value()));
        });

        assertThat(kafka.records("out")).extracting(TopicRecord::value).containsExactly("a", "b", "c", "d");
    }

    private static void addAndAwaitFetch(ReferenceCluster kafka, String value, long offset) {
        kafka.produce("in", null, value);
        kafka.requests()
                .on(ApiKey.FETCH)
                .where(
                        FetchRequestData.class,
                        fetch -> fetch.topics().stream()
                                .anyMatch(topic -> topic.partitions().get(0).fetchOffset() > offset))
                .await();
    }

    private static void process(ReferenceCluster kafka, BatchTransform<String, String> transform) {
        try (var processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "g")
                .onBatch(IN, transform)
                .build()) {
            processor.start();
            kafka.awaitLagZero("g");
        }
    }
}
