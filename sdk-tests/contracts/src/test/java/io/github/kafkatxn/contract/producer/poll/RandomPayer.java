package io.github.kafkatxn.contract.producer.poll;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.github.kafkatxn.internal.client.Closing;
import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnException;
import io.github.kafkatxn.result.TxnResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.CloseOptions.GroupMembershipOperation;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.RangeAssignor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.FencedInstanceIdException;
import org.apache.kafka.common.errors.RecordDeserializationException;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.errors.UnreleasedInstanceIdException;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** One instance of the guide's program on its own thread, with random habits that the manual allows. */
@SuppressWarnings("FutureReturnValueIgnored") // The commit returns the failure.
final class RandomPayer {
    /** Each input has a group with its name. */
    static final String ORDERS = "orders";

    static final String MORE_ORDERS = "more-orders";
    static final String PAYMENTS = "payments";
    static final int PARTITIONS = 4;
    static final String UNREADABLE = Payer.UNREADABLE;
    static final String REFUSED = "refused";

    private static final int POLL_INTERVAL_MILLIS = 3_000;

    enum Assignment {
        EAGER,
        COOPERATIVE,
        CONSUMER_PROTOCOL,
        MANUAL
    }

    /**
     * What all instances have in common.
     *
     * @param slow whether an instance also stalls, and ends without leaving its group
     */
    record Program(
            Assignment assignment,
            int instances,
            int maxPollRecords,
            boolean commitsInListener,
            boolean staticMembers,
            boolean wrapped,
            boolean twoConsumers,
            boolean slow) {
        static Program draw(long seed, SplittableRandom random, boolean slow) {
            Assignment assignment = List.of(Assignment.values()).get(Math.floorMod(seed, 4));
            return new Program(
                    assignment,
                    2 + random.nextInt(2),
                    List.of(1, 5, 20, 500).get(random.nextInt(4)),
                    random.nextInt(3) == 0,
                    random.nextInt(3) == 0 && slow && assignment != Assignment.MANUAL,
                    random.nextInt(5) == 0,
                    random.nextInt(4) == 0,
                    slow);
        }
    }

    private static final class OwnException extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    private final String servers;
    private final Program program;
    private final int number;
    private final SplittableRandom habits;
    private final Thread thread;
    private final AtomicInteger transactions = new AtomicInteger();
    private final List<RuntimeException> stops = new CopyOnWriteArrayList<>();
    private final Map<String, Integer> refusals = new HashMap<>();

    /** The first one reads {@link #ORDERS}. */
    private final List<Consumer<String, String>> consumers = new CopyOnWriteArrayList<>();

    private volatile boolean running = true;
    private volatile boolean wild = true;
    private TransactionalProducer<String, String> producer;

    /** The transaction that is in a poll, and the result if the rebalance listener has committed it. */
    private Transaction<String, String> polling;

    private TxnResult<?> ofListener;

    RandomPayer(String servers, Program program, int number, SplittableRandom habits) {
        this.servers = servers;
        this.program = program;
        this.number = number;
        this.habits = habits;
        thread = new Thread(this::supervise, id());
        thread.setDaemon(true);
        thread.start();
    }

    String id() {
        return "payer-" + number;
    }

    int transactions() {
        return transactions.get();
    }

    List<RuntimeException> stops() {
        return stops;
    }

    void wakeUp() {
        consumers.stream().findFirst().ifPresent(Consumer::wakeup);
    }

    /** From now on, the instance only follows the guide. */
    void calmDown() {
        wild = false;
    }

    void requestStop() {
        running = false;
    }

    void awaitEnd() throws InterruptedException {
        thread.join();
    }

    private void supervise() {
        while (running) {
            try {
                live();
            } catch (UnreleasedInstanceIdException | FencedInstanceIdException e) {
                // Kafka's consumer stops while the group still has the former member of a static instance.
                Deadline.in(Duration.ofMillis(500)).awaitUnlessInterrupted();
            } catch (RuntimeException e) {
                if (running) {
                    stops.add(e);
                }
            }
        }
    }

    private void live() {
        producer = newProducer();
        try {
            consumers.add(newConsumer(ORDERS));
            subscribe(consumers.get(0), ORDERS);
            if (program.twoConsumers()) {
                consumers.add(newConsumer(MORE_ORDERS));
                subscribe(consumers.get(1), MORE_ORDERS);
            }
            TxnResult.repeat(producer::init, () -> running).orElseThrow();
            while (running && !sometimes(6)) {
                try {
                    betweenTransactions();
                    payOnce();
                } catch (WakeupException | OwnException e) {
                    // The next transaction follows.
                } catch (TxnException e) {
                    follow(e);
                }
                transactions.incrementAndGet();
            }
        } finally {
            closeClients();
        }
    }

    /** An impatient program ends a doubt with a new client. */
    private void follow(TxnException failure) {
        Action action = failure.error().action();
        if (action == Action.RECREATE
                || (action == Action.RETRY_CALL && failure.error().inDoubt())) {
            recreate();
        } else if (action == Action.RETRY_CALL || action == Action.STOP) {
            throw failure;
        }
    }

    private void recreate() {
        TxnResult.repeat(producer::recreate, () -> running).orElseThrow();
    }

    private void betweenTransactions() {
        Consumer<String, String> consumer = consumers.get(0);
        if (sometimes(10)) {
            recreate();
        }
        if (sometimes(5)) {
            consumer.unsubscribe();
            subscribe(consumer, ORDERS);
        }
        if (sometimes(10)
                && (program.assignment() == Assignment.EAGER || program.assignment() == Assignment.COOPERATIVE)) {
            consumer.enforceRebalance();
        }
        stall(3);
    }

    private void payOnce() {
        try (var transaction = producer.beginTransaction().orElseThrow()) {
            ofListener = null;
            List<String> sources = new ArrayList<>();
            for (int polls = habits.nextBoolean() ? 1 : 1 + habits.nextInt(4); polls > 0; polls--) {
                pauseOrResume(consumers.get(0));
                for (Consumer<String, String> consumer : consumers) {
                    if (ofListener == null) {
                        pollAndSend(transaction, consumer, sources);
                    }
                }
                stall(sources.isEmpty() ? 2 : 12);
            }
            if (ofListener == null && givesUp(transaction, sources.isEmpty())) {
                return;
            }
            boolean patient = habits.nextBoolean();
            var result =
                    ofListener != null ? ofListener : TxnResult.repeat(transaction::commit, () -> running && patient);
            OptionalInt refused = transaction.refusedRecord();
            if (refused.isPresent() && refusals.merge(sources.get(refused.getAsInt()), 1, Integer::sum) <= 2) {
                return;
            }
            result.orElseThrow();
            sources.forEach(refusals::remove);
        }
    }

    private boolean givesUp(Transaction<String, String> transaction, boolean isEmpty) {
        if (sometimes(30)) {
            throw new OwnException();
        }
        if (sometimes(20)) {
            TxnResult.repeat(transaction::abort, () -> running).orElseThrow();
            return true;
        }
        if (sometimes(20)) {
            transaction.fail(new OwnException());
        }
        return isEmpty && sometimes(200);
    }

    private void pollAndSend(
            Transaction<String, String> transaction, Consumer<String, String> consumer, List<String> sources) {
        ConsumerRecords<String, String> orders = ConsumerRecords.empty();
        try {
            polling = transaction;
            orders = transaction.poll(consumer, Duration.ofMillis(habits.nextInt(4) == 0 ? 0 : 30));
        } catch (RecordDeserializationException e) {
            String source = e.topicPartition() + "@" + e.offset();
            sources.add(source);
            transaction.send(new ProducerRecord<>(PAYMENTS, source, "letter"));
            try {
                consumer.seek(e.topicPartition(), e.offset() + 1);
            } catch (IllegalStateException lost) {
                transaction.fail(lost);
            }
        } catch (WakeupException e) {
            if (ofListener == null && habits.nextBoolean()) {
                throw e;
            }
        } finally {
            polling = null;
        }
        for (var order : orders) {
            String source = order.topic() + "-" + order.partition() + "@" + order.offset();
            sources.add(source);
            String payment = order.value().equals(REFUSED) ? REFUSED : "paid";
            transaction.send(new ProducerRecord<>(PAYMENTS, source, refusals.containsKey(source) ? "letter" : payment));
        }
    }

    private void pauseOrResume(Consumer<String, String> consumer) {
        try {
            if (sometimes(40)) {
                consumer.pause(consumer.assignment().stream()
                        .filter(each -> habits.nextBoolean())
                        .toList());
            } else if (!wild || habits.nextInt(5) == 0) {
                consumer.resume(consumer.paused());
            }
        } catch (IllegalStateException lost) {
            // With group.protocol=consumer, a partition can go between two calls.
        }
    }

    /** Takes longer than the poll interval, and often longer than the transaction timeout. */
    private void stall(int perThousand) {
        if (sometimes(perThousand) && program.slow()) {
            Deadline.in(Duration.ofMillis(POLL_INTERVAL_MILLIS + 100L + habits.nextInt(2_000)))
                    .awaitUnlessInterrupted();
        }
    }

    private boolean sometimes(int perThousand) {
        return habits.nextInt(1_000) < perThousand && wild;
    }

    private TransactionalProducer<String, String> newProducer() {
        Serializer<String> refusing = (topic, value) -> {
            if (value.equals(REFUSED)) {
                throw new SerializationException("no payment");
            }
            return value.getBytes(UTF_8);
        };
        ProducerSettings settings = ProducerSettings.builder()
                .bootstrapServers(servers)
                .transactionalId(id())
                .transactionTimeout(Duration.ofSeconds(4))
                .callTimeout(Duration.ofMillis(2_500))
                .property("request.timeout.ms", 1_200)
                .property("max.block.ms", 1_500)
                .build();
        return TransactionalProducer.create(settings, StringSerializer::new, () -> refusing);
    }

    private Consumer<String, String> newConsumer(String group) {
        Map<String, Object> properties = new HashMap<>(Payer.consumerProperties(servers, group));
        properties.put("max.poll.records", program.maxPollRecords());
        properties.put("max.poll.interval.ms", POLL_INTERVAL_MILLIS);
        properties.put("request.timeout.ms", 3_500);
        // If the metadata has an older leader epoch than the committed offset, Kafka's consumer does not read that
        // partition until this age has passed. The default of 5 minutes is longer than the test waits.
        properties.put("metadata.max.age.ms", 30_000);
        if (program.assignment() == Assignment.CONSUMER_PROTOCOL) {
            properties.put("group.protocol", "consumer");
        } else {
            properties.put("session.timeout.ms", 3_000);
            properties.put("heartbeat.interval.ms", 150);
            properties.put(
                    "partition.assignment.strategy",
                    (program.assignment() == Assignment.EAGER ? RangeAssignor.class : CooperativeStickyAssignor.class)
                            .getName());
        }
        if (program.staticMembers()) {
            properties.put("group.instance.id", id());
        }
        Consumer<String, String> consumer = Payer.consumerOfOrders(properties);
        return program.wrapped() ? Payer.wrap(consumer, (method, result) -> {}) : consumer;
    }

    private void subscribe(Consumer<String, String> consumer, String topic) {
        if (program.assignment() == Assignment.MANUAL) {
            consumer.assign(IntStream.range(0, PARTITIONS)
                    .filter(partition -> partition % program.instances() == number)
                    .mapToObj(partition -> new TopicPartition(topic, partition))
                    .toList());
        } else if (program.commitsInListener() && topic.equals(ORDERS)) {
            consumer.subscribe(List.of(topic), new CommittingListener());
        } else {
            consumer.subscribe(List.of(topic));
        }
    }

    private final class CommittingListener implements ConsumerRebalanceListener {
        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
            if (polling != null && ofListener == null) {
                ofListener = TxnResult.repeat(polling::commit, () -> running);
            }
        }

        @Override
        public void onPartitionsLost(Collection<TopicPartition> partitions) {}

        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}
    }

    private void closeClients() {
        CloseOptions options = CloseOptions.timeout(Duration.ofSeconds(1));
        if (sometimes(300) && program.slow()) {
            options.withGroupMembershipOperation(GroupMembershipOperation.REMAIN_IN_GROUP);
        }
        while (!consumers.isEmpty()) {
            Consumer<String, String> consumer = consumers.remove(0);
            Closing.quietly(() -> consumer.close(options), "consumer");
        }
        var _ = producer.close(Duration.ofSeconds(1));
    }
}
