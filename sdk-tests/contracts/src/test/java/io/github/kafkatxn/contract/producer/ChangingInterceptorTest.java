package io.github.kafkatxn.contract.producer;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionPool;
import io.github.kafkatxn.result.BatchResult;
import java.time.Duration;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

/** An interceptor overwrites the bytes of a record, for example to encrypt them. Then the transaction is aborted. */
@WithKafka
class ChangingInterceptorTest {
    private static final Topic<String, String> IN = Topic.of("in", Serdes::String, Serdes::String);
    private static final Topic<String, String> OUT = Topic.of("out", Serdes::String, Serdes::String);

    public static final class NextLetter implements ProducerInterceptor<byte[], byte[]> {
        @Override
        public ProducerRecord<byte[], byte[]> onSend(ProducerRecord<byte[], byte[]> record) {
            record.key()[0]++;
            record.value()[0]++;
            return record;
        }

        @Override
        public void configure(Map<String, ?> configs) {}

        @Override
        public void close() {}
    }

    @Test
    void aProcessorCommitsAnOutputThatWasChangedOnce(ReferenceCluster kafka) {
        FaultRule abort = abortOnce(kafka);
        kafka.produce("in", "a", "x");
        try (var processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "g")
                .producerProperty("interceptor.classes", NextLetter.class.getName())
                .on(IN, (input, outputs) -> outputs.send(OUT, input.key(), input.value()))
                .build()) {
            processor.start();
            kafka.awaitLagZero("g");
        }

        assertChangedOnce(kafka, abort);
    }

    @Test
    void aPoolCommitsARecordThatWasChangedOnce(ReferenceCluster kafka) {
        FaultRule abort = abortOnce(kafka);
        var settings = ProducerSettings.builder()
                .bootstrapServers(kafka.bootstrapServers())
                .transactionalId("pool")
                .property("interceptor.classes", NextLetter.class.getName())
                .build();
        try (var pool = TransactionPool.start(settings, 1, StringSerializer::new, StringSerializer::new)) {
            var result = pool.run(Duration.ofSeconds(60), batch -> batch.send(new ProducerRecord<>("out", "a", "x")));
            assertThat(result).isInstanceOf(BatchResult.Committed.class);
        }

        assertChangedOnce(kafka, abort);
    }

    private static FaultRule abortOnce(ReferenceCluster kafka) {
        kafka.createTopics("in", "out");
        return kafka.faults().on(ApiKey.PRODUCE).topic("out").once().answerWith(Errors.TRANSACTION_ABORTABLE);
    }

    private static void assertChangedOnce(ReferenceCluster kafka, FaultRule abort) {
        assertThat(abort.hits()).as("aborts before the commit").isOne();
        assertThat(kafka.records("out")).extracting(TopicRecord::key).containsExactly("b");
        assertThat(kafka.records("out")).extracting(TopicRecord::value).containsExactly("y");
    }
}
