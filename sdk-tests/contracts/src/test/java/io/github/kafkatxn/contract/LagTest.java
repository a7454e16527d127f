package io.github.kafkatxn.contract;

import static io.github.kafkatxn.contract.ClusterProbe.eventually;

import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorListener;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class LagTest extends ProcessorContract {
    @AutoClose
    private final ReferenceClusterTarget target = ReferenceClusterTarget.start(2);

    @Override
    protected KafkaTarget target() {
        return target;
    }

    @Test
    void theLagIncludesRecordsBehindAnOpenTransactionAlsoAfterARestart() throws Exception {
        Topics topics = topics(1);
        feed(topics, 0, 1);
        Processor first = start(withDefaults(topics).on(topics.input(), topics.copy()));
        awaitLagZero(topics);
        first.close();
        AtomicLong lag = new AtomicLong();
        ProcessorListener listener = new ProcessorListener() {
            @Override
            public void onLag(int lane, long offsets) {
                lag.set(offsets);
            }
        };
        Map<String, Object> properties = Map.of(
                "bootstrap.servers",
                bootstrapServers(),
                "transactional.id",
                "upstream",
                "transaction.timeout.ms",
                300_000);
        try (var upstream = new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer())) {
            upstream.initTransactions();
            upstream.beginTransaction();
            upstream.send(new ProducerRecord<>(topics.in(), "key", "open")).get();
            feed(topics, 0, 100);

            start(withDefaults(topics).listener(listener).on(topics.input(), topics.copy()));

            eventually("the lag").until(lag::get, offsets -> offsets >= 100);
            upstream.commitTransaction();
            eventually("the lag").until(lag::get, offsets -> offsets == 0);
        }
    }
}
