package io.github.kafkatxn.processor;

import io.github.kafkatxn.internal.client.Bootstrap;
import io.github.kafkatxn.internal.client.ConfigVariables;
import io.github.kafkatxn.internal.client.PropertyChecks;
import io.github.kafkatxn.internal.client.RecordData;
import io.github.kafkatxn.internal.client.RecordSizeLimit;
import io.github.kafkatxn.internal.client.Timeouts;
import io.github.kafkatxn.internal.preflight.RenamedGroupCheck;
import io.github.kafkatxn.producer.ProducerSettings;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ThreadFactory;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.Partitioner;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/** The checked settings of a processor. Immutable. */
final class Settings {
    /** The longest time that fits into a {@code long} of nanoseconds, rounded down. */
    private static final Duration LONGEST = Duration.ofDays(100_000);

    /** Leaves room in a transactional id for the numbers of the lane and the producer. */
    private static final int MAX_NAME_LENGTH = 9_990;

    /** Properties of consumers that are configured for the whole share group on the broker. */
    private static final Map<String, String> SHARE_GROUP_CONFIGS = Map.of(
            ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "share.auto.offset.reset",
            ConsumerConfig.ISOLATION_LEVEL_CONFIG, "share.isolation.level",
            ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG, "share.session.timeout.ms",
            ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG, "share.heartbeat.interval.ms");

    private static final List<String> NOT_FOR_SHARE_CONSUMERS = List.of(
            ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG,
            ConsumerConfig.GROUP_INSTANCE_ID_CONFIG,
            ConsumerConfig.GROUP_PROTOCOL_CONFIG,
            ConsumerConfig.GROUP_REMOTE_ASSIGNOR_CONFIG,
            ConsumerConfig.INTERCEPTOR_CLASSES_CONFIG,
            ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG);

    final String groupId;
    final boolean shareGroup;
    final boolean atLeastOnce;
    final int maxDeliveries;
    final Map<String, TopicTransform<?, ?>> routes;
    final @Nullable String deadLetterTopic;
    final String name;
    final int lanes;
    final int parallelism;
    final TransformOrder order;
    final @Nullable ThreadFactory threadFactory;
    final Duration commitInterval;
    final Duration transformTimeout;
    final Duration shutdownTimeout;
    final Duration giveUpAfter;
    final int maxAttempts;
    final List<Predicate<Throwable>> outages;
    final RenamedGroupCheck renamedGroups;
    final List<ProcessorListener> listeners;

    /** Without deserializers and {@code auto.offset.reset}. */
    final Map<String, Object> consumerProperties;

    /** {@code auto.offset.reset}: the lane resets positions itself, so that it can report each reset. */
    final OffsetReset offsetReset;

    final Duration maxPollInterval;

    /** Shared by all producers, except for the transactional id. */
    final ProducerSettings producer;

    final RecordSizeLimit sizeLimit;
    private final int largestBatch;
    private final int smallestBatch;
    private final long bufferMemory;

    /** With the application's partitioner, which is not part of {@link #producer}. */
    private final Map<String, Object> partitionerProperties;

    /** Whether the transactional ids are the same after a restart. */
    final boolean named;

    private Settings(
            ProcessorBuilder<?> builder,
            Map<String, Object> consumerProperties,
            OffsetReset offsetReset,
            Duration maxPollInterval,
            ProducerSettings producer) {
        this.groupId = builder.groupId;
        this.shareGroup = builder.shareGroup;
        this.atLeastOnce = builder.atLeastOnce;
        this.maxDeliveries = Objects.requireNonNullElse(builder.maxDeliveries, 5);
        this.routes = Map.copyOf(builder.routes);
        this.deadLetterTopic = builder.deadLetterTopic;
        this.name = producer.transactionalId();
        this.lanes = builder.lanes;
        this.parallelism = builder.parallelism;
        this.order = builder.shareGroup ? TransformOrder.NONE : builder.order;
        this.threadFactory = builder.threadFactory;
        this.commitInterval = builder.commitInterval;
        this.transformTimeout = builder.transformTimeout;
        this.shutdownTimeout = builder.shutdownTimeout;
        this.giveUpAfter = builder.giveUpAfter;
        this.maxAttempts = builder.maxAttempts;
        this.outages = List.copyOf(builder.outages);
        this.renamedGroups = new RenamedGroupCheck(groupId, builder.formerGroups, TopicTransform.groupQueries(routes));
        this.listeners = List.copyOf(builder.listeners);
        this.consumerProperties = Map.copyOf(consumerProperties);
        this.offsetReset = offsetReset;
        this.maxPollInterval = maxPollInterval;
        this.producer = producer;
        this.named = builder.instance != null;
        this.partitionerProperties = new HashMap<>(producer.properties());
        this.partitionerProperties.put(ProducerConfig.KEY_SERIALIZER_CLASS_CONFIG, ByteArraySerializer.class);
        this.partitionerProperties.put(ProducerConfig.VALUE_SERIALIZER_CLASS_CONFIG, ByteArraySerializer.class);
        Object partitioner = builder.producerProperties.get(ProducerConfig.PARTITIONER_CLASS_CONFIG);
        if (partitioner != null && !partitioner.toString().isBlank()) {
            this.partitionerProperties.put(ProducerConfig.PARTITIONER_CLASS_CONFIG, partitioner);
        }
        Map<String, Object> parsed = parse("producer", ProducerConfig.configDef(), partitionerProperties);
        if (parsed.get(ProducerConfig.PARTITIONER_CLASS_CONFIG) instanceof Class<?> type) {
            require(
                    Partitioner.class.isAssignableFrom(type),
                    "partitioner.class=" + type.getName() + " must implement " + Partitioner.class.getName());
        }
        this.sizeLimit = RecordSizeLimit.of(producer.properties());
        this.bufferMemory = (Long) Objects.requireNonNull(parsed.get(ProducerConfig.BUFFER_MEMORY_CONFIG));
        this.largestBatch = number(parsed, ProducerConfig.BATCH_SIZE_CONFIG);
        this.smallestBatch =
                builder.producerProperties.containsKey(ProducerConfig.BATCH_SIZE_CONFIG) ? largestBatch : 512;
    }

    /**
     * {@return the {@code batch.size} for this number of output partitions} A producer reserves this much memory for
     * each partition. If {@code buffer.memory} were not enough for all of them, it would send the records one by one.
     */
    int batchSize(int partitions) {
        long fitting = Long.highestOneBit(bufferMemory / 2 / Math.max(1, partitions));
        return (int) Math.max(smallestBatch, Math.min(largestBatch, fitting));
    }

    /** {@return the partitioner of a lane as the application has configured it, or null} */
    @Nullable
    Partitioner newPartitioner(int lane) {
        if (!partitionerProperties.containsKey(ProducerConfig.PARTITIONER_CLASS_CONFIG)) {
            return null;
        }
        Map<String, Object> properties = new HashMap<>(partitionerProperties);
        properties.compute(ProducerConfig.CLIENT_ID_CONFIG, (key, id) -> id == null ? laneName(lane) : id + "-" + lane);
        return RecordData.withMetrics(new ProducerConfig(properties)
                .getConfiguredInstance(ProducerConfig.PARTITIONER_CLASS_CONFIG, Partitioner.class));
    }

    TopicTransform<?, ?> route(String topic) {
        return Objects.requireNonNull(routes.get(topic), topic);
    }

    static Settings of(ProcessorBuilder<?> builder) {
        notBlank("the group id", builder.groupId);
        require(!builder.routes.isEmpty(), "no input topic: call on(topic, transform) at least once");
        range("lanes", builder.lanes, 1, 1000);
        range("parallelism", builder.parallelism, 1, 10_000);
        range("maxAttempts", builder.maxAttempts, 1, Integer.MAX_VALUE);
        if (builder.maxDeliveries != null) {
            range("maxDeliveries", builder.maxDeliveries, 2, Short.MAX_VALUE);
            require(
                    builder.shareGroup,
                    "maxDeliveries is for share groups (Spring Boot: share-group=true): use maxAttempts in a consumer group");
        }
        duration("transformTimeout", builder.transformTimeout);
        duration("shutdownTimeout", builder.shutdownTimeout);
        duration("giveUpAfter", builder.giveUpAfter);
        require(
                builder.shareGroup || !builder.atLeastOnce,
                "atLeastOnce() is for share groups: use ShareProcessor (Spring Boot: share-group=true), or remove"
                        + " atLeastOnce() (Spring Boot: at-least-once)");
        String deadLetters = builder.deadLetterTopic;
        require(
                deadLetters != null || !builder.shareGroup,
                "a share group needs deadLetterTopic (Spring Boot: dead-letter-topic), because the broker drops a failed record at share.delivery.count.limit");
        if (deadLetters != null) {
            PropertyChecks.checkTopicName("deadLetterTopic", deadLetters);
            require(
                    !builder.routes.containsKey(deadLetters),
                    "deadLetterTopic=" + deadLetters + " is also an input topic: the processor would read its own dead"
                            + " letters again");
        }
        Map<String, Object> consumer = consumerProperties(builder);
        PropertyChecks.checkServers(consumer);
        PropertyChecks.checkConnections(consumer);
        PropertyChecks.checkClientId(consumer);
        PropertyChecks.warnOfMisspeltNames(consumer);
        Object reset = consumer.remove(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG);
        Map<String, Object> parsed = parse(consumer);
        Duration maxPollInterval = Duration.ofMillis(number(parsed, ConsumerConfig.MAX_POLL_INTERVAL_MS_CONFIG));
        require(
                maxPollInterval.toMillis() >= 1_000,
                "max.poll.interval.ms=" + maxPollInterval.toMillis() + " must be at least 1000");
        int session = number(parsed, ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG);
        int heartbeat = number(parsed, ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG);
        require(heartbeat > 0, "heartbeat.interval.ms=" + heartbeat + " must be at least 1");
        require(
                session > heartbeat,
                "session.timeout.ms=" + session + " must be above heartbeat.interval.ms=" + heartbeat);
        int request = number(parsed, ConsumerConfig.REQUEST_TIMEOUT_MS_CONFIG);
        int wait = number(parsed, ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG);
        require(
                !builder.shareGroup || number(parsed, ConsumerConfig.FETCH_MAX_BYTES_CONFIG) > 0,
                "fetch.max.bytes=0 must be at least 1 in a share group. Otherwise the broker returns no records");
        require(request > 0, "request.timeout.ms=0 must be at least 1");
        require(
                number(parsed, ConsumerConfig.DEFAULT_API_TIMEOUT_MS_CONFIG) > 0,
                "default.api.timeout.ms=0 must be at least 1");
        require(
                request > wait || number(parsed, ConsumerConfig.FETCH_MIN_BYTES_CONFIG) <= 1,
                "request.timeout.ms=" + request + " must be above fetch.max.wait.ms=" + wait
                        + ". Otherwise each fetch times out until the broker has at least fetch.min.bytes of new records");
        require(
                !List.of().equals(parsed.get(ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG))
                        || "consumer".equalsIgnoreCase((String) parsed.get(ConsumerConfig.GROUP_PROTOCOL_CONFIG)),
                "partition.assignment.strategy must name at least one class, or must not be set");
        ProducerSettings producer = producer(builder);
        Duration longestInterval = producer.transactionTimeout().dividedBy(2);
        Duration interval = builder.commitInterval;
        require(
                interval != null && !interval.isNegative() && interval.compareTo(longestInterval) <= 0,
                "commitInterval=" + interval + " must be from 0 to " + longestInterval.toMillis()
                        + " ms, half of transaction.timeout.ms="
                        + producer.transactionTimeout().toMillis());
        return new Settings(
                builder,
                consumer,
                new OffsetReset(reset == null ? "earliest" : reset.toString().trim()),
                maxPollInterval,
                producer);
    }

    /**
     * {@return the settings of one of the two producers of a lane} The transactional id has the form
     * {@code group/instance/lane/producer}. The escaped name of the instance has no slash, so the ids of different
     * groups and instances never coincide.
     */
    ProducerSettings producer(int lane, int number) {
        String id = laneName(lane) + "/" + number;
        Object clientId = producer.properties().get(ProducerConfig.CLIENT_ID_CONFIG);
        return producer.toBuilder()
                .transactionalId(id)
                .property(
                        ProducerConfig.CLIENT_ID_CONFIG,
                        clientId == null ? "producer-" + id : clientId + "-" + lane + "-" + number)
                .build();
    }

    String laneName(int lane) {
        return name + "/" + lane;
    }

    /** {@return the properties of one lane's consumer; the properties that name a member differ between lanes} */
    Map<String, Object> consumerProperties(int lane) {
        Map<String, Object> own = new HashMap<>(consumerProperties);
        String suffix = lanes > 1 ? "-" + lane : "";
        own.merge(ConsumerConfig.CLIENT_ID_CONFIG, laneName(lane), (given, ours) -> given + suffix);
        own.computeIfPresent(
                ConsumerConfig.GROUP_INSTANCE_ID_CONFIG,
                (name, id) -> id.toString().trim() + suffix);
        return own;
    }

    /** {@return the properties of an admin client} */
    Map<String, Object> adminProperties(String clientId, Duration timeout) {
        Map<String, Object> own = Bootstrap.connectionProperties(consumerProperties);
        own.put(AdminClientConfig.CLIENT_ID_CONFIG, clientId);
        own.put(AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG, (int) timeout.toMillis());
        own.put(AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, (int) timeout.toMillis());
        return own;
    }

    private static ProducerSettings producer(ProcessorBuilder<?> builder) {
        Map<String, Object> properties = new HashMap<>(builder.producerProperties);
        require(
                !properties.containsKey(ProducerConfig.TRANSACTIONAL_ID_CONFIG),
                "transactional.id cannot be set: the processor chooses the ids; see instance(name)");
        // Outputs are bytes when they reach the producer, so OutputTopics applies the partitioner.
        properties.remove(ProducerConfig.PARTITIONER_CLASS_CONFIG);
        rejectSerdes(properties, "key.serializer", "value.serializer");
        if (!properties.containsKey(ProducerConfig.MAX_REQUEST_SIZE_CONFIG)
                && !properties.containsKey(ProducerConfig.BATCH_SIZE_CONFIG)) {
            // A producer keeps all buffers that it has used, one for each output partition.
            long partOfHeap = Runtime.getRuntime().maxMemory() / 8 / (2L * builder.lanes);
            properties.putIfAbsent(
                    ProducerConfig.BUFFER_MEMORY_CONFIG, Math.max(2L << 20, Math.min(8L << 20, partOfHeap)));
        }
        properties.putIfAbsent(ProducerConfig.SEND_BUFFER_CONFIG, -1);
        // Set linger.ms first, because addShortTransactionTimeout reads it.
        properties.putIfAbsent(ProducerConfig.LINGER_MS_CONFIG, 5);
        properties.putIfAbsent(ProducerConfig.BATCH_SIZE_CONFIG, 131_072);
        Timeouts.addShortTransactionTimeout(properties);
        String instance = builder.instance;
        if (instance != null) {
            notBlank("instance", instance);
        }
        String name = builder.groupId + "/"
                + (instance == null
                        ? Uuid.randomUuid().toString()
                        : URLEncoder.encode(instance, StandardCharsets.UTF_8));
        require(
                name.length() <= MAX_NAME_LENGTH,
                "the prefix <group id>/<instance> of the transactional ids has " + name.length()
                        + " characters, and the maximum is " + MAX_NAME_LENGTH + ". Shorten the group id"
                        + (instance == null ? "" : " or the instance name, which is URL-encoded there"));
        ProducerSettings.Builder producer = ProducerSettings.builder()
                .transactionalId(name)
                .properties(properties)
                .callTimeout(callTimeout(ConfigVariables.resolve(properties)));
        builder.transactionListeners.forEach(producer::listener);
        return producer.build();
    }

    /**
     * {@return half of the transaction timeout, but at least {@code max.block.ms}} So an unanswered call can be
     * repeated before the broker aborts the transaction.
     */
    private static Duration callTimeout(Map<String, Object> properties) {
        long block = Timeouts.millis(properties, ProducerConfig.MAX_BLOCK_MS_CONFIG);
        return Duration.ofMillis(
                Math.max(block, Timeouts.millis(properties, ProducerConfig.TRANSACTION_TIMEOUT_CONFIG) / 2));
    }

    private static Map<String, Object> consumerProperties(ProcessorBuilder<?> builder) {
        Map<String, Object> all = new HashMap<>(ConfigVariables.resolve(builder.consumerProperties));
        // Only the consumer would resolve the variable. The processor would then read the offsets of another group.
        require(
                !all.containsKey(AbstractConfig.CONFIG_PROVIDERS_CONFIG) || !builder.groupId.contains("${"),
                "the group id " + builder.groupId + " must not contain a variable: pass its value to builder(...)");
        Object groupId = all.put(ConsumerConfig.GROUP_ID_CONFIG, builder.groupId);
        require(
                groupId == null || groupId.toString().trim().equals(builder.groupId),
                "group.id=" + groupId + " differs from the processor's group id " + builder.groupId
                        + ". Set the group id only"
                        + " with builder(...) (Spring Boot: kafka-txn.processors.<bean>.group-id)");
        rejectSerdes(all, "key.deserializer", "value.deserializer");
        Timeouts.addLoginTimeouts(all);
        // Otherwise reading a deleted topic would create it again.
        all.putIfAbsent(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, false);
        if (builder.shareGroup) {
            SHARE_GROUP_CONFIGS.forEach((name, config) -> require(
                    !all.containsKey(name),
                    name + " is not a setting of a share consumer: set " + config + " of the group on the broker"));
            NOT_FOR_SHARE_CONSUMERS.forEach(
                    name -> require(!all.containsKey(name), name + " is not a setting of a share consumer"));
            require(
                    !all.containsKey(ConsumerConfig.SHARE_ACQUIRE_MODE_CONFIG),
                    ConsumerConfig.SHARE_ACQUIRE_MODE_CONFIG + " cannot be set: the processor chooses it");
            fix(
                    all,
                    ConsumerConfig.SHARE_ACKNOWLEDGEMENT_MODE_CONFIG,
                    "explicit",
                    "the processor acknowledges a record only when it commits the outputs");
            // Each restart increases the delivery count of all acquired records. With more records and slow
            // transforms, a few deployments would turn the waiting records into dead letters.
            all.putIfAbsent(
                    ConsumerConfig.MAX_POLL_RECORDS_CONFIG,
                    Math.max(builder.parallelism, Math.min(500, 50 * builder.parallelism)));
            addShareTimeouts(all);
            return all;
        }
        fix(
                all,
                ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG,
                "false",
                "the processor commits offsets in its transactions. Other commits would skip records");
        fix(
                all,
                ConsumerConfig.ISOLATION_LEVEL_CONFIG,
                "read_committed",
                "the processor must not process records of aborted transactions");
        all.putIfAbsent(ConsumerConfig.RECEIVE_BUFFER_CONFIG, -1);
        // The consumer keeps a response of each broker in memory, in addition to the records of CommitQueue.
        // This part of the heap is small, because other processors may use the same heap.
        long partOfHeap = Runtime.getRuntime().maxMemory() / 128 / builder.lanes;
        all.putIfAbsent(ConsumerConfig.FETCH_MAX_BYTES_CONFIG, (int)
                Math.max(1 << 20, Math.min(ConsumerConfig.DEFAULT_FETCH_MAX_BYTES, partOfHeap)));
        // One poll can exceed the memory limits of CommitQueue by this many records.
        all.putIfAbsent(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, 1_000);
        return all;
    }

    /** A share consumer asks one broker after the other, so each one should respond soon. */
    private static void addShareTimeouts(Map<String, Object> properties) {
        properties.putIfAbsent(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 20);
        long wait = Timeouts.millis(properties, ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG);
        properties.putIfAbsent(ConsumerConfig.REQUEST_TIMEOUT_MS_CONFIG, (int)
                Math.min(Integer.MAX_VALUE, Math.max(10_000, 2 * wait)));
        long request = Timeouts.millis(properties, ConsumerConfig.REQUEST_TIMEOUT_MS_CONFIG);
        require(
                request > wait,
                "request.timeout.ms=" + request + " must be above fetch.max.wait.ms=" + wait
                        + " in a share group. Otherwise the consumer abandons fetches that can still acquire records");
    }

    private static void rejectSerdes(Map<String, Object> properties, String... names) {
        for (String name : names) {
            require(!properties.containsKey(name), name + " cannot be set: pass the serdes to Topic.of(...)");
        }
    }

    private static void fix(Map<String, Object> properties, String name, String value, String reason) {
        Object given = properties.put(name, value);
        // Like Kafka, ignore surrounding blanks, and the case of a boolean.
        String text = String.valueOf(given).trim();
        require(
                given == null || text.equals(value) || (value.equals("false") && text.equalsIgnoreCase(value)),
                name + "=" + given + " is not possible: it is always " + value + ", because " + reason);
    }

    private static Map<String, Object> parse(Map<String, Object> properties) {
        Map<String, Object> complete = new HashMap<>(properties);
        complete.put(ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class);
        complete.put(ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class);
        return parse("consumer", ConsumerConfig.configDef(), complete);
    }

    private static Map<String, Object> parse(String client, ConfigDef definition, Map<String, Object> properties) {
        try {
            return definition.parse(properties);
        } catch (ConfigException e) {
            throw new IllegalArgumentException("invalid " + client + " property: " + e.getMessage(), e);
        }
    }

    private static int number(Map<String, Object> parsed, String name) {
        return (Integer) Objects.requireNonNull(parsed.get(name), name);
    }

    private static void range(String name, long value, long from, long to) {
        require(value >= from && value <= to, name + "=" + value + " must be from " + from + " to " + to);
    }

    private static void duration(String name, @Nullable Duration value) {
        require(
                value != null && value.compareTo(Duration.ofMillis(1)) >= 0 && value.compareTo(LONGEST) <= 0,
                name + "=" + value + " must be from 1 ms to " + LONGEST.toDays() + " days");
    }

    private static void notBlank(String name, @Nullable String value) {
        require(value != null && !value.isBlank(), name + " must not be empty");
    }

    static void require(boolean condition, String message) {
        if (!condition) {
            throw new IllegalArgumentException(message);
        }
    }
}
