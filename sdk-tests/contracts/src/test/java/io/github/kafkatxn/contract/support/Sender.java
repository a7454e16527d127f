package io.github.kafkatxn.contract.support;

import io.github.kafkatxn.contract.support.TopicsFixture.Topics;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** Writes partition 0 of an input in transactions, so that it has markers and aborted records. */
@SuppressWarnings("FutureReturnValueIgnored") // commitTransaction() throws if a record was not sent
public final class Sender implements AutoCloseable {
    private final Topics topics;
    private final KafkaProducer<String, String> producer;

    public Sender(KafkaTarget target, Topics topics) {
        Map<String, Object> config = new HashMap<>(target.adminConfig());
        config.put("transactional.id", KafkaFixture.unique("sender"));
        config.put("transaction.timeout.ms", 600_000);
        config.put("retry.backoff.ms", 5);
        config.put("linger.ms", 1_000);
        this.topics = topics;
        this.producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        producer.initTransactions();
    }

    public Sender commit(int jobs) {
        producer.beginTransaction();
        for (int i = 0; i < jobs; i++) {
            String job = "0:%04d".formatted(topics.fed().size());
            topics.fed().add(job);
            producer.send(new ProducerRecord<>(topics.in(), 0, job, job));
        }
        producer.commitTransaction();
        return this;
    }

    public Sender abort(int records) {
        return leaveOpen(records).abortOpen();
    }

    public Sender leaveOpen(int records) {
        producer.beginTransaction();
        for (int i = 0; i < records; i++) {
            producer.send(new ProducerRecord<>(topics.in(), 0, "aborted", "aborted"));
        }
        producer.flush();
        return this;
    }

    public Sender abortOpen() {
        producer.abortTransaction();
        return this;
    }

    @Override
    public void close() {
        producer.close();
    }
}
