package io.github.kafkatxn.loop;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.TopicsFixture;
import io.github.kafkatxn.processor.OutageException;
import io.github.kafkatxn.producer.ProducerSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;

/** During an outage, a loop drops the waiting records that exceed its byte budget. It must read each of them again. */
@OnCluster(OnCluster.Kind.REFERENCE)
class ByteBudgetOutageTest extends TopicsFixture {
    private static final int PARTITIONS = 8;
    private static final int RECORDS_PER_PARTITION = 8;

    /** A poll may then have 10 KB and one more record, and all waiting records 20 KB. */
    private static final long HEAP = 200_000;

    @Test
    void afterTheOutageEachRecordHasOneOutput() {
        Topics topics = topics(PARTITIONS);
        append(topics, backlog(topics));
        Set<Integer> failed = new HashSet<>();
        RecordLoopBuilder builder = RecordLoop.builder(ProducerSettings.builder()
                        .properties(target().clientConfig())
                        .transactionalId(unique("loop"))
                        .build())
                .consumerProperty("fetch.max.wait.ms", 20)
                .on(topics.input(), (record, outputs) -> {
                    if (failed.size() < PARTITIONS) {
                        failed.add(record.partition());
                        throw new OutageException("503");
                    }
                    outputs.send(topics.output(), null, record.value());
                });
        builder.heap = () -> HEAP;

        try (RecordLoop loop = builder.consume(topics.group())) {
            eventually("the end of the input")
                    .pollInSameThread()
                    .pollInterval(Duration.ofMillis(1))
                    .untilAsserted(() -> {
                        var result = loop.transact(Duration.ofMillis(50));
                        assertThat(probe().lag(topics.group(), topics.in()))
                                .as("lag after %s", result)
                                .isZero();
                    });
        }

        assertCopied(topics);
    }

    /** The limit of the poll drops the records behind a large one, and then the budget drops earlier ones. */
    private static List<ProducerRecord<String, String>> backlog(Topics topics) {
        List<ProducerRecord<String, String>> records = new ArrayList<>();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            for (int offset = 0; offset < RECORDS_PER_PARTITION; offset++) {
                String key = "x".repeat(offset == 4 ? 20_000 : 300);
                records.add(new ProducerRecord<>(topics.in(), partition, key, partition + ":" + offset));
            }
        }
        return records;
    }
}
