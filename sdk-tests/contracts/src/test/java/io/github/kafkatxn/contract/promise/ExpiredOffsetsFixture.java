package io.github.kafkatxn.contract.promise;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static io.github.kafkatxn.contract.support.ClusterProbe.helperConfig;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.ClusterProbe;
import io.github.kafkatxn.processor.StopReason;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;

/** Writes old records, lets offsets expire, and does what the commands of the refusal would do. */
abstract class ExpiredOffsetsFixture extends PromiseFixture {
    static final String REFUSAL = "has no offsets, and its topics have records that are older than 7 days";

    /** The groups are the group id, the topics, the target, and the delay that follows the command of a retry topic. */
    private static final Pattern COMMAND = Pattern.compile("`kafka-consumer-groups.sh --bootstrap-server HOST:PORT"
            + " --group (\\S+) --topic ([^`]+) --reset-offsets (--to-earliest|--to-datetime TIME) --execute`"
            + "(?: with a TIME that is earlier by [^,]+, (PT\\w+))?");

    static Instant daysAgo(int days) {
        return Instant.now().minus(Duration.ofDays(days));
    }

    void appendAt(Topics topics, int partition, Instant time, String value) {
        append(topics, List.of(new ProducerRecord<>(topics.in(), partition, time.toEpochMilli(), "key", value)));
    }

    void abort(ProducerRecord<String, String> record) {
        Map<String, Object> config = helperConfig(target().adminConfig());
        config.put("transactional.id", unique("feeder"));
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            producer.beginTransaction();
            assertThat(producer.send(record)).succeedsWithin(Duration.ofMinutes(1));
            producer.abortTransaction();
        }
        probe().awaitNoOpenTransaction(record.topic());
    }

    /** The brokers delete a group together with its last offset. */
    void expireOffsets(Topics topics) {
        eventually("an empty group").until(() -> probe().members(topics.group()) == 0);
        get(probe().admin().deleteConsumerGroups(List.of(topics.group())).all());
        assertThat(ClusterProbe.committedOffsets(probe().admin(), topics.group()))
                .isEmpty();
    }

    /** {@return the message with which the start is refused} */
    String refusal(Setup setup) {
        try (Application application = start(setup)) {
            String message = awaitStop(application, StopReason.Kind.CONFIGURATION);
            assertThat(message).contains(REFUSAL);
            return message;
        }
    }

    void followForNewService(String refusal) {
        commands(refusal, "--to-earliest").forEach(command -> reset(command, OffsetSpec.earliest()));
    }

    void followForStoppedService(String refusal, Instant stop) {
        for (MatchResult command : commands(refusal, "--to-datetime TIME")) {
            Instant time = command.group(4) == null ? stop : stop.minus(Duration.parse(command.group(4)));
            reset(command, OffsetSpec.forTimestamp(time.toEpochMilli()));
        }
    }

    private static List<MatchResult> commands(String refusal, String target) {
        var commands = COMMAND.matcher(refusal)
                .results()
                .filter(command -> command.group(3).equals(target))
                .toList();
        assertThat(commands).as(refusal).isNotEmpty();
        return commands;
    }

    /** As Kafka's tool does, takes the end of a partition that has no record for the time. */
    private void reset(MatchResult command, OffsetSpec target) {
        var topics = List.of(command.group(2).split(" --topic "));
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        get(probe().admin().describeTopics(topics).allTopicNames())
                .forEach((name, topic) -> topic.partitions().forEach(each -> {
                    var partition = new TopicPartition(name, each.partition());
                    long found = offset(partition, target);
                    offsets.put(
                            partition,
                            new OffsetAndMetadata(found < 0 ? offset(partition, OffsetSpec.latest()) : found));
                }));
        get(probe().admin().alterConsumerGroupOffsets(command.group(1), offsets).all());
    }

    private long offset(TopicPartition partition, OffsetSpec spec) {
        return get(probe().admin().listOffsets(Map.of(partition, spec)).partitionResult(partition))
                .offset();
    }
}
