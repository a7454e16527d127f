package io.github.kafkatxn.deadletter.internal;

import io.github.kafkatxn.deadletter.DeadLettersException.Kind;
import io.github.kafkatxn.internal.admin.Answer;
import io.github.kafkatxn.internal.admin.ClusterAdmin;
import io.github.kafkatxn.internal.client.Closing;
import io.github.kafkatxn.internal.client.Polls;
import io.github.kafkatxn.internal.config.ClientFactory;
import io.github.kafkatxn.internal.config.ClientSettings;
import io.github.kafkatxn.internal.time.Deadline;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;

/** The admin client and the consumers of one call. Each wait ends after the timeout. For one thread. */
final class LetterClients implements AutoCloseable {
    private static final Duration POLL = Duration.ofMillis(20);

    final ClusterAdmin admin;

    private final LetterSettings settings;

    /** The consumers that no {@link #read} is using. */
    private final Deque<KafkaConsumer<byte[], byte[]>> idle = new ArrayDeque<>();

    private int consumers;

    LetterClients(LetterSettings settings) {
        this.settings = settings;
        try {
            this.admin = ClusterAdmin.open(settings.admin());
        } catch (KafkaException e) {
            throw LetterFailures.ofClient("create an admin client", e);
        }
    }

    static <T> T create(String client, Supplier<T> constructor) {
        try {
            return constructor.get();
        } catch (KafkaException e) {
            throw LetterFailures.ofClient("create " + client, e);
        }
    }

    /** {@return the deadline of a step that begins now} */
    Deadline deadline() {
        return Deadline.in(settings.timeout());
    }

    /** @param step completes "Could not" */
    <T> T get(String step, Answer<T> answer) {
        try {
            return answer.get();
        } catch (KafkaException e) {
            throw LetterFailures.ofClient(step, e);
        }
    }

    /** Waits for a send. */
    <T> T get(String step, Future<T> sent) {
        try {
            return sent.get(settings.timeout().toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw LetterFailures.ofClient(step, e.getCause() == null ? e : e.getCause());
        } catch (InterruptedException e) {
            // This constructor sets the interrupt flag again.
            throw LetterFailures.ofClient(step, new InterruptException(e));
        } catch (java.util.concurrent.TimeoutException _) {
            throw LetterFailures.ofClient(
                    step,
                    new TimeoutException(
                            "no answer within " + settings.timeout().toMillis() + " ms"));
        }
    }

    /**
     * Like {@link #get}, but waits for a broker that does not know a new topic yet, and for a leader or a transaction.
     */
    <T> T await(String step, Function<Deadline, Answer<T>> question) {
        Deadline deadline = deadline();
        return get(
                step,
                admin.repeat(deadline, () -> question.apply(deadline), Answer.Kind.MISSING, Answer.Kind.UNAVAILABLE));
    }

    /** {@return a topic, or null if it does not exist} */
    @Nullable
    TopicDescription describe(String topic) {
        Answer<TopicDescription> answer = admin.topics().describe(topic, deadline());
        return answer.kind() == Answer.Kind.MISSING ? null : get("describe the topic " + topic, answer);
    }

    TopicDescription describeExisting(String topic) {
        return await("describe the topic " + topic, deadline -> admin.topics().describe(topic, deadline));
    }

    /** Fails if the topic was deleted since its description. Offsets then name other records. */
    void requireUnchanged(TopicDescription topic) {
        TopicDescription current = describeExisting(topic.name());
        if (!current.topicId().equals(topic.topicId())) {
            throw LetterFailures.of(
                    Kind.UNAVAILABLE, "The topic " + topic.name() + " was deleted during this call. Repeat the call");
        }
    }

    /** {@return an offset of the first partitions of a topic} The latest offset is after open transactions. */
    Map<Integer, Long> offsets(String topic, int partitions, OffsetSpec spec) {
        return offsets(topic, partitions, spec, IsolationLevel.READ_UNCOMMITTED);
    }

    Map<Integer, Long> offsets(String topic, int partitions, OffsetSpec spec, IsolationLevel isolation) {
        List<TopicPartition> asked = partitions(topic, partitions);
        Map<Integer, Long> offsets = new HashMap<>();
        await(
                        "list the offsets of the topic " + topic,
                        deadline -> admin.topics()
                                .offsets(asked, spec, isolation, deadline)
                                .all())
                .forEach((partition, offset) -> offsets.put(partition.partition(), offset));
        return offsets;
    }

    static List<TopicPartition> partitions(String topic, int count) {
        return IntStream.range(0, count)
                .mapToObj(number -> new TopicPartition(topic, number))
                .toList();
    }

    /**
     * Reads the committed records of a range. Waits until the open transactions in it have ended.
     *
     * @param to the offset after the range
     * @param reader returns whether it wants the next record. It may call this method again
     * @return whether the reader has accepted all records
     */
    boolean read(TopicPartition partition, long from, long to, Predicate<ConsumerRecord<byte[], byte[]>> reader) {
        if (from >= to) {
            return true;
        }
        KafkaConsumer<byte[], byte[]> client = idle.isEmpty() ? newConsumer() : idle.pop();
        try {
            client.assign(Set.of(partition));
            client.seek(partition, from);
            long next = from;
            Deadline deadline = Deadline.in(settings.timeout());
            while (next < to) {
                for (ConsumerRecord<byte[], byte[]> record : Polls.records(client.poll(POLL))) {
                    if (record.offset() >= next && record.offset() < to && !reader.test(record)) {
                        return false;
                    }
                }
                long position = client.position(partition);
                if (position > next) {
                    next = position;
                    deadline = Deadline.in(settings.timeout());
                } else if (deadline.hasPassed()) {
                    throw LetterFailures.of(
                            Kind.UNAVAILABLE,
                            "Could not read " + partition + " from offset " + next + " to " + to + " within "
                                    + settings.timeout().toMillis()
                                    + " ms. Its leader is unavailable, or a producer has"
                                    + " an open transaction there, which kafka-transactions.sh describe-producers"
                                    + " shows. Repeat the call later");
                }
            }
            return true;
        } catch (KafkaException e) {
            throw LetterFailures.ofClient("read " + partition, e);
        } finally {
            idle.push(client);
        }
    }

    private KafkaConsumer<byte[], byte[]> newConsumer() {
        String suffix = ++consumers == 1 ? "" : "-" + consumers;
        ClientSettings own = settings.consumer()
                .edited(properties ->
                        properties.computeIfPresent(ConsumerConfig.CLIENT_ID_CONFIG, (_, id) -> id + suffix));
        return create("a consumer", () -> ClientFactory.consumer(own));
    }

    @Override
    public void close() {
        for (KafkaConsumer<byte[], byte[]> client : idle) {
            Closing.quietly(() -> client.close(CloseOptions.timeout(Duration.ZERO)), "consumer");
        }
        admin.close();
    }
}
