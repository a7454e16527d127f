package io.github.kafkatxn.contract.tracing;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.jdbc.Database;
import io.github.kafkatxn.jdbc.Outbox;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.ProducerSettings;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.h2.jdbcx.JdbcDataSource;
import org.jspecify.annotations.Nullable;

/** The topics in, out and dead of one test, with one partition each. */
record HookFixture(ReferenceCluster kafka) {
    static final Topic<String, String> IN = Topic.of("in", Serdes::String, Serdes::String);
    static final Topic<String, String> OUT = Topic.of("out", Serdes::String, Serdes::String);
    static final Duration TIMEOUT = Duration.ofSeconds(60);

    HookFixture {
        kafka.createTopics("in", "out", "dead");
    }

    static Header header(String name, @Nullable String value) {
        return new RecordHeader(name, value == null ? null : value.getBytes(UTF_8));
    }

    static ProducerRecord<String, String> record(String topic, String value, Header... headers) {
        return new ProducerRecord<>(topic, null, "key", value, List.of(headers));
    }

    /** {@return all headers as name=value} */
    static List<String> texts(Headers headers) {
        return Stream.of(headers.toArray())
                .map(each -> each.key() + "=" + (each.value() == null ? null : new String(each.value(), UTF_8)))
                .toList();
    }

    void input(String value, Header... headers) throws Exception {
        try (var producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", kafka.bootstrapServers()),
                new StringSerializer(),
                new StringSerializer())) {
            producer.send(record("in", value, headers)).get();
        }
    }

    ProcessorBuilder<ExactlyOnceProcessor> processor() {
        return ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "group")
                .consumerProperty("fetch.max.wait.ms", 20)
                .deadLetterTopic("dead");
    }

    /** Runs a processor until it has committed all input. */
    void process(ProcessorBuilder<?> builder) {
        try (Processor processor = builder.build()) {
            processor.start();
            kafka.awaitLagZero("group", "in");
        }
    }

    ProducerSettings.Builder producer() {
        return ProducerSettings.builder()
                .bootstrapServers(kafka.bootstrapServers())
                .transactionalId("producer");
    }

    static JdbcDataSource newDatabase() throws SQLException {
        JdbcDataSource source = new JdbcDataSource();
        source.setURL("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
        Database.of(source).createTables();
        return source;
    }

    Outbox.Builder outbox(JdbcDataSource source) {
        return Outbox.builder(Database.of(source), kafka.bootstrapServers(), "outbox");
    }

    static void send(Outbox outbox, Topic<String, String> topic, String value) throws SQLException {
        try (Connection connection = outbox.dataSource().getConnection()) {
            connection.setAutoCommit(false);
            outbox.send(connection, topic, "key", value);
            connection.commit();
        }
    }

    /** Waits until a topic has exactly this many committed records. Unlike the cluster, it shows repeated headers. */
    List<ConsumerRecord<String, String>> read(String topic, int count) {
        eventually(count + " records in " + topic)
                .until(() -> kafka.records(topic).size() == count);
        Map<String, Object> properties = Map.of(
                "bootstrap.servers",
                kafka.bootstrapServers(),
                "isolation.level",
                "read_committed",
                "auto.offset.reset",
                "earliest",
                "fetch.max.wait.ms",
                20);
        List<ConsumerRecord<String, String>> records = new ArrayList<>();
        try (var consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(Set.of(new TopicPartition(topic, 0)));
            eventually("the records of " + topic).until(() -> {
                consumer.poll(Duration.ofMillis(100)).forEach(records::add);
                return records.size() == count;
            });
        }
        return records;
    }
}
