package io.github.kafkatxn.contract.processor;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionPool;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Serializers that return null, and headers that the application changes after send. */
@OnCluster(REFERENCE)
class ReusedObjectsTest extends ProcessorFixture {
    /**
     * Many serializers log an exception and return null. TransactionalProducer and TransactionPool reject such a
     * record, because null would be a tombstone.
     */
    @Test
    void aSerializerThatReturnsNullMakesNoTombstone() {
        Topics topics = topics(1);
        feed(topics, 0, 5);
        Topic<String, String> out = Topic.of(
                topics.out(),
                Serdes::String,
                () -> Serdes.serdeFrom(
                        new StringSerializer() {
                            @Override
                            public byte @Nullable [] serialize(String topic, String data) {
                                return "0:0002".equals(data) ? null : super.serialize(topic, data);
                            }
                        },
                        new StringDeserializer()));

        start(withDefaults(topics)
                .on(topics.input(), (record, outputs) -> outputs.send(out, record.key(), record.value())));

        awaitLagZero(topics);
        assertThat(probe().committedRecords(topics.out())).as("tombstones").noneMatch(record -> record.value() == null);
        assertThat(probe().committedValues(topics.deadLetters())).containsExactly("0:0002");
    }

    /** KafkaProducer copies the header before send returns. */
    @Test
    void aPoolSendsTheHeaderThatTheRecordHadWhenItWasAdded() {
        String out = topic("out", 1);
        byte[] number = new byte[1];
        try (TransactionPool<String, String> pool =
                TransactionPool.start(poolSettings(), 1, StringSerializer::new, StringSerializer::new)) {
            var _ = pool.run(Duration.ofSeconds(60), batch -> {
                for (int i = 1; i <= 3; i++) {
                    number[0] = (byte) i;
                    ProducerRecord<String, String> record = new ProducerRecord<>(out, "value" + i);
                    record.headers().add("number", number);
                    batch.send(record);
                }
            });
        }

        assertThat(probe().committedRecords(out))
                .extracting(
                        record -> (int) record.headers().lastHeader("number").value()[0])
                .containsExactly(1, 2, 3);
    }

    @Test
    void aProcessorCopiesTheHeadersOfASerializer() {
        Topics topics = topics(1);
        feed(topics, 0, 1);
        Topic<String, String> out = Topic.of(
                topics.out(), Serdes::String, () -> Serdes.serdeFrom(new LengthInHeader(), new StringDeserializer()));

        start(withDefaults(topics).on(topics.input(), (record, outputs) -> {
            outputs.send(out, null, "a");
            outputs.send(out, null, "bb");
        }));

        awaitLagZero(topics);
        assertThat(lengths(topics.out())).containsExactly(1, 2);
    }

    @Test
    void aPoolCopiesTheHeadersOfASerializer() {
        String out = topic("out", 1);
        try (TransactionPool<String, String> pool =
                TransactionPool.start(poolSettings(), 1, StringSerializer::new, LengthInHeader::new)) {
            var _ = pool.run(Duration.ofSeconds(60), batch -> {
                batch.send(new ProducerRecord<>(out, "a"));
                batch.send(new ProducerRecord<>(out, "bb"));
            });
        }

        assertThat(lengths(out)).containsExactly(1, 2);
    }

    private ProducerSettings poolSettings() {
        return ProducerSettings.builder()
                .transactionalId(unique("id"))
                .bootstrapServers(bootstrapServers())
                .build();
    }

    private List<Integer> lengths(String topic) {
        return probe().committedRecords(topic).stream()
                .map(record -> (int) record.headers().lastHeader("length").value()[0])
                .toList();
    }

    /** Uses the same array for the header of each record. */
    private static final class LengthInHeader extends StringSerializer {
        private final byte[] length = new byte[1];

        @Override
        public byte[] serialize(String topic, Headers headers, String data) {
            length[0] = (byte) data.length();
            headers.add("length", length);
            return serialize(topic, data);
        }
    }
}
