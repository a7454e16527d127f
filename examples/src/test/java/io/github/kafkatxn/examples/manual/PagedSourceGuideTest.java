package io.github.kafkatxn.examples.manual;

import static io.github.kafkatxn.result.TxnResult.repeat;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

/** The code of "A paged source" in the guide "Import a file". */
@WithKafka(properties = "log.cleanup.policy=compact")
@SuppressWarnings("FutureReturnValueIgnored") // If a record fails, the commit fails.
class PagedSourceGuideTest {
    private static final TopicPartition CHECKPOINTS = new TopicPartition("checkpoints", 0);
    private static final int ITEMS = 250;

    private record Page(List<ProducerRecord<String, String>> records, Optional<String> nextCursor) {}

    @Test
    void furtherRunsDoNotRepeatTheLastPage(ReferenceCluster kafka) {
        kafka.createTopics("items", "checkpoints");
        kafka.produce("checkpoints", "pages", "0");
        var settings = ProducerSettings.builder()
                .bootstrapServers(kafka.bootstrapServers())
                .transactionalId("pages")
                .build();

        for (int run = 0; run < 3; run++) {
            try (var producer = TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new)) {
                importPages(repeat(producer::init, () -> true).orElseThrow());
            }
        }

        assertThat(kafka.records("items"))
                .extracting(TopicRecord::key)
                .hasSize(ITEMS)
                .doesNotHaveDuplicates();
    }

    private static void importPages(TransactionalProducer<String, String> producer) {
        String cursor =
                repeat(() -> producer.lastCheckpoint(CHECKPOINTS), () -> true).orElseThrow();
        while (!cursor.equals("finished")) {
            Page page = fetch(cursor);
            String next = page.nextCursor().orElse("finished");
            try (var transaction = producer.beginTransaction().orElseThrow()) {
                page.records().forEach(transaction::send);
                transaction.checkpoint(cursor, next);
                repeat(transaction::commit, () -> true).orElseThrow();
            }
            cursor = next;
        }
    }

    private static Page fetch(String cursor) {
        int from = Integer.parseInt(cursor);
        int to = Math.min(ITEMS, from + 100);
        return new Page(
                IntStream.range(from, to)
                        .mapToObj(item -> new ProducerRecord<>("items", "item " + item, ""))
                        .toList(),
                to < ITEMS ? Optional.of(Integer.toString(to)) : Optional.empty());
    }
}
