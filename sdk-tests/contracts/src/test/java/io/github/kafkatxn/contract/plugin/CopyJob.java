package io.github.kafkatxn.contract.plugin;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.contract.support.KafkaFixture;
import io.github.kafkatxn.jdbc.Database;
import io.github.kafkatxn.jdbc.Outbox;
import io.github.kafkatxn.loop.RecordLoop;
import io.github.kafkatxn.loop.TransactionalLoop;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.RecordTransform;
import io.github.kafkatxn.processor.ShareProcessor;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.processor.TransformTester;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionPool;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.TxnResult;
import io.github.kafkatxn.share.TransactionalShareConsumer;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.h2.jdbcx.JdbcDataSource;

/** Passes one record through an API, and closes it. A test sets the properties and the serializers before. */
final class CopyJob {
    static final String VALUE = "card 1234";
    private static final Duration POLL = Duration.ofMillis(100);

    enum Api {
        PROCESSOR,
        SHARE_PROCESSOR,
        RECORD_LOOP,
        LIST_LOOP,
        SHARE_LOOP,
        PRODUCER,
        POOL,
        OUTBOX,
        SHARE_CONSUMER,
        TESTER
    }

    final String name = KafkaFixture.unique("job");
    final String in = name + "-in";
    final String out = name + "-out";
    final Map<String, Object> producer = new HashMap<>();
    final Map<String, Object> consumer = new HashMap<>();
    Supplier<? extends Serializer<String>> keySerializer = StringSerializer::new;
    Supplier<? extends Serializer<String>> valueSerializer = StringSerializer::new;
    Supplier<? extends Deserializer<String>> keyDeserializer = StringDeserializer::new;
    Supplier<? extends Deserializer<String>> valueDeserializer = StringDeserializer::new;
    private final ReferenceCluster kafka;

    /** {@return a cluster that accepts the fixed password of each job} */
    static ReferenceCluster startCluster() {
        return ReferenceCluster.start(ClusterSettings.builder()
                .shareVersion(3)
                .superUser("shop", "secret")
                .build());
    }

    CopyJob(ReferenceCluster kafka) {
        this(kafka, topic -> kafka.produce(topic, "key", VALUE));
    }

    /** {@code writeInput} writes one record to the given topic. The tester does not read that topic. */
    CopyJob(ReferenceCluster kafka, Consumer<String> writeInput) {
        this.kafka = kafka;
        kafka.createTopics(in, out, name + "-dead");
        writeInput.accept(in);
        clientProperty("bootstrap.servers", kafka.bootstrapServers());
        clientProperty("security.protocol", "SASL_PLAINTEXT");
        clientProperty("sasl.mechanism", "PLAIN");
        clientProperty(
                "sasl.jaas.config",
                "org.apache.kafka.common.security.plain.PlainLoginModule required username=shop password=secret;");
    }

    void clientProperty(String property, Object value) {
        producer.put(property, value);
        consumer.put(property, value);
    }

    List<TopicRecord> outputs() {
        return kafka.records(out);
    }

    void run(Api api) throws SQLException {
        switch (api) {
            case PROCESSOR -> process(processor());
            case SHARE_PROCESSOR -> {
                kafka.configureShareGroup(name);
                process(complete(ShareProcessor.builder(kafka.bootstrapServers(), name)));
            }
            case RECORD_LOOP -> recordLoop();
            case LIST_LOOP -> listLoop();
            case SHARE_LOOP -> shareLoop();
            case PRODUCER -> produce();
            case POOL -> pool();
            case OUTBOX -> outbox();
            case SHARE_CONSUMER -> shareConsumer();
            case TESTER -> test();
        }
    }

    ProcessorBuilder<ExactlyOnceProcessor> processor() {
        return complete(ExactlyOnceProcessor.builder(kafka.bootstrapServers(), name));
    }

    ProducerSettings settings() {
        return ProducerSettings.builder()
                .transactionalId(name)
                .properties(producer)
                .build();
    }

    private <P extends Processor> ProcessorBuilder<P> complete(ProcessorBuilder<P> builder) {
        producer.forEach(builder::producerProperty);
        consumer.forEach(builder::consumerProperty);
        return builder.lanes(2)
                .on(input(), copy())
                .deadLetterTopic(name + "-dead")
                .maxDeadLettersInARow(10);
    }

    private Topic<String, String> input() {
        return Topic.of(
                in,
                () -> Serdes.serdeFrom(new StringSerializer(), keyDeserializer.get()),
                () -> Serdes.serdeFrom(new StringSerializer(), valueDeserializer.get()));
    }

    private Topic<String, String> output() {
        return Topic.of(
                out,
                () -> Serdes.serdeFrom(keySerializer.get(), new StringDeserializer()),
                () -> Serdes.serdeFrom(valueSerializer.get(), new StringDeserializer()));
    }

    private RecordTransform<String, String> copy() {
        Topic<String, String> output = output();
        return (record, outputs) -> outputs.send(output, record.key(), record.value());
    }

    private void process(ProcessorBuilder<?> builder) {
        try (Processor processor = builder.build()) {
            processor.start();
            awaitOutput();
        }
    }

    private void recordLoop() {
        try (var loop = RecordLoop.builder(settings())
                .consumerProperties(consumer)
                .on(input(), copy())
                .consume(name)) {
            untilOutput(() -> loop.transact(POLL));
        }
    }

    private void listLoop() {
        try (var loop = TransactionalLoop.builder(settings(), keySerializer, valueSerializer)
                .consumerProperties(consumer)
                .consume(name, List.of(in), keyDeserializer, valueDeserializer)) {
            untilOutput(() -> loop.transact(
                    POLL, (records, outputs) -> records.forEach(each -> outputs.send(record(each.value())))));
        }
    }

    private void shareLoop() {
        kafka.configureShareGroup(name);
        try (var loop = TransactionalLoop.builder(settings(), keySerializer, valueSerializer)
                .consumerProperties(consumer)
                .consumeShareGroup(name, List.of(in), keyDeserializer, valueDeserializer)) {
            untilOutput(() -> loop.transact(
                    POLL, (records, outputs) -> records.forEach(each -> outputs.send(each, record(each.value())))));
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The transaction keeps the failure.
    private void produce() {
        try (var client = TransactionalProducer.create(settings(), keySerializer, valueSerializer)) {
            client.init().orElseThrow();
            try (var transaction = client.beginTransaction().orElseThrow()) {
                transaction.send(record(VALUE));
                transaction.commit().orElseThrow();
            }
        }
        awaitOutput();
    }

    private void pool() {
        try (TransactionPool<String, String> pool =
                TransactionPool.start(settings(), 2, keySerializer, valueSerializer)) {
            var _ = pool.run(Duration.ofMinutes(1), batch -> batch.send(record(VALUE)));
            awaitOutput();
        }
    }

    private void outbox() throws SQLException {
        JdbcDataSource source = new JdbcDataSource();
        source.setURL("jdbc:h2:mem:" + name);
        try (var connection = source.getConnection()) {
            Database database = Database.of(source);
            database.createTables();
            Outbox.Builder builder = Outbox.builder(database, kafka.bootstrapServers(), name);
            producer.forEach(builder::property);
            try (Outbox outbox = builder.start()) {
                connection.setAutoCommit(false);
                outbox.send(connection, output(), "key", VALUE);
                connection.commit();
                awaitOutput();
            }
        }
    }

    private void shareConsumer() {
        kafka.configureShareGroup(name);
        consumer.put("group.id", name);
        try (var client = TransactionalShareConsumer.createStrict(
                        consumer, keyDeserializer.get(), valueDeserializer.get())
                .orElseThrow()) {
            client.subscribe(List.of(in));
            eventually("the record")
                    .pollInSameThread()
                    .until(() -> !client.poll(POLL).isEmpty());
        }
    }

    private void test() {
        try (var tester = TransformTester.of(processor())) {
            assertThat(tester.process(input(), "key", VALUE).outputs(output())).hasSize(1);
        }
    }

    private ProducerRecord<String, String> record(String value) {
        return new ProducerRecord<>(out, "key", value);
    }

    private void untilOutput(Supplier<TxnResult<?>> transact) {
        eventually("the output")
                .pollInSameThread()
                .until(transact::get, result -> !outputs().isEmpty());
    }

    private void awaitOutput() {
        eventually("the output").until(() -> !outputs().isEmpty());
    }
}
