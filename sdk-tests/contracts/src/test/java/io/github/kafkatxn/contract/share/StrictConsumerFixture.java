package io.github.kafkatxn.contract.share;

import static io.github.kafkatxn.contract.support.Calls.retry;
import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.apache.kafka.clients.consumer.AcknowledgeType.ACCEPT;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.ShareFixture;
import io.github.kafkatxn.contract.support.TopicsFixture.Topics;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.TxnResult;
import io.github.kafkatxn.share.ShareAcknowledgements;
import io.github.kafkatxn.share.TransactionalShareConsumer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.BeforeEach;

/** Ten jobs in a share group, and a careless program that makes the single calls with a strict consumer. */
abstract class StrictConsumerFixture extends ShareFixture {
    static final int JOBS = 10;
    static final int NEVER = -1;
    static final Duration LONG = Duration.ofSeconds(60);

    Topics topics;

    @BeforeEach
    void addJobs() {
        topics = shareTopics(1);
        // One record batch, so that one poll returns all jobs.
        Map<String, Object> properties = new HashMap<>(target().clientConfig());
        properties.put("linger.ms", 60_000);
        try (var producer = new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer())) {
            for (int job = 0; job < JOBS; job++) {
                topics.fed().add("job " + job);
                var _ = producer.send(new ProducerRecord<>(topics.in(), "job " + job));
            }
        }
    }

    /** Acknowledges each job at once, checks only the commit, and throws at an offset. */
    void runCarelessly(long failingOffset) {
        try (var consumer = consumer();
                var producer = producer()) {
            var jobs = poll(consumer);
            try (var transaction = producer.beginTransaction().orElseThrow()) {
                for (var job : jobs) {
                    if (job.offset() == failingOffset) {
                        throw new ArithmeticException("the application fails");
                    }
                    copy(job, transaction, consumer);
                }
                sendAcknowledgements(transaction, consumer);
                transaction.commit().orElseThrow();
            }
        }
    }

    void copy(
            ConsumerRecord<String, String> job,
            Transaction<String, String> transaction,
            TransactionalShareConsumer<String, String> consumer) {
        var _ = transaction.send(new ProducerRecord<>(topics.out(), job.value()));
        consumer.acknowledge(job, ACCEPT);
    }

    /** Ignores the result of the transaction. */
    static ShareAcknowledgements sendAcknowledgements(
            Transaction<?, ?> transaction, TransactionalShareConsumer<?, ?> consumer) {
        var taken = consumer.acknowledgementsForTransaction().orElseThrow();
        transaction.sendShareAcknowledgementsToTransaction(
                taken, consumer.shareGroupMetadata().orElseThrow());
        return taken;
    }

    TransactionalShareConsumer<String, String> consumer() {
        return consumer(new StringDeserializer());
    }

    <V> TransactionalShareConsumer<String, V> consumer(Deserializer<V> values) {
        var consumer = retry(() -> createStrict(values)).orElseThrow();
        consumer.subscribe(List.of(topics.in()));
        return consumer;
    }

    <V> TxnResult<TransactionalShareConsumer<String, V>> createStrict(Deserializer<V> values) {
        Map<String, Object> properties = new HashMap<>(target().clientConfig());
        properties.put("group.id", topics.group());
        properties.put("fetch.max.wait.ms", 20);
        properties.put("default.api.timeout.ms", 20_000); // too low for an admin client
        return TransactionalShareConsumer.createStrict(properties, new StringDeserializer(), values);
    }

    TransactionalProducer<String, String> producer() {
        var settings = ProducerSettings.builder()
                .properties(target().clientConfig())
                .transactionalId(topics.group())
                .build();
        return retry(TransactionalProducer.<String, String>create(
                        settings, StringSerializer::new, StringSerializer::new)::init)
                .orElseThrow();
    }

    List<ConsumerRecord<String, String>> poll(TransactionalShareConsumer<String, String> consumer) {
        return eventually("jobs")
                .pollInSameThread()
                .until(
                        () -> consumer.poll(Duration.ofMillis(100)).records(topics.partition(0)),
                        jobs -> !jobs.isEmpty());
    }

    void assertEachJobOnce() {
        assertThat(probe().committedValues(topics.out())).containsExactlyInAnyOrderElementsOf(topics.fed());
    }
}
