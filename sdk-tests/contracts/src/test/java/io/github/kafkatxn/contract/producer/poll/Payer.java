package io.github.kafkatxn.contract.producer.poll;

import static io.github.kafkatxn.contract.support.Calls.retry;
import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.ClusterProbe.helperConfig;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.Fault;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The clients and the steps of the guide's program. It copies each value of {@code orders} to {@code payments}. */
@SuppressWarnings("FutureReturnValueIgnored") // The commit returns the failure.
final class Payer implements AutoCloseable {
    static final String GROUP = "payers";
    static final String UNREADABLE = "unreadable";
    static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    static final TopicPartition MORE_ORDERS = new TopicPartition("more-orders", 0);
    static final Duration POLL = Duration.ofMillis(50);

    /** One such poll lasts until it has records. */
    static final Duration LONG_POLL = Duration.ofMinutes(1);

    final Map<String, Object> properties = new HashMap<>();
    final ProducerSettings.Builder settings;
    final List<TxnError> errors = new ArrayList<>();
    final Admin admin;
    private final ReferenceCluster kafka;
    List<TopicPartition> inputs = List.of(ORDERS);
    Consumer<String, String> consumer;
    TransactionalProducer<String, String> producer;

    Payer(ReferenceCluster kafka, String id) {
        this.kafka = kafka;
        admin = Admin.create(helperConfig(Map.of("bootstrap.servers", kafka.bootstrapServers())));
        settings = ProducerSettings.builder()
                .bootstrapServers(kafka.bootstrapServers())
                .transactionalId(id);
        properties.putAll(consumerProperties(kafka.bootstrapServers(), GROUP));
    }

    static Map<String, Object> consumerProperties(String servers, String group) {
        return Map.of(
                "bootstrap.servers",
                servers,
                "group.id",
                group,
                "enable.auto.commit",
                false,
                "isolation.level",
                "read_committed",
                "auto.offset.reset",
                "earliest",
                "fetch.max.wait.ms",
                20);
    }

    static Consumer<String, String> consumerOfOrders(Map<String, Object> properties) {
        return new KafkaConsumer<>(properties, new StringDeserializer(), (topic, data) -> {
            String value = new String(data, StandardCharsets.UTF_8);
            if (value.equals(UNREADABLE)) {
                throw new SerializationException("no order");
            }
            return value;
        });
    }

    /** @param membership a value of {@code group.protocol}, or "assign" */
    Payer start(String membership) {
        connect();
        newConsumer(membership);
        return this;
    }

    void connect() {
        producer = TransactionalProducer.create(settings.build(), StringSerializer::new, StringSerializer::new);
        retry(producer::init).orElseThrow();
    }

    void newConsumer(String membership) {
        properties.put("group.protocol", membership.equals("consumer") ? membership : "classic");
        if (membership.equals("classic")) {
            properties.put("heartbeat.interval.ms", 100);
        }
        consumer = consumerOfOrders(properties);
        if (membership.equals("assign")) {
            consumer.assign(inputs);
        } else {
            consumer.subscribe(topics());
        }
    }

    private List<String> topics() {
        return inputs.stream().map(TopicPartition::topic).toList();
    }

    /** Call this before the start. */
    Payer withTwoInputs() {
        inputs = List.of(ORDERS, MORE_ORDERS);
        return this;
    }

    /** Hides the consumer behind a proxy, as tracing libraries do. */
    void wrapConsumer() {
        wrapConsumer((method, result) -> {});
    }

    /** @param afterCall receives the name and the result of each call */
    void wrapConsumer(BiConsumer<String, Object> afterCall) {
        consumer = wrap(consumer, afterCall);
    }

    @SuppressWarnings("unchecked")
    static Consumer<String, String> wrap(Consumer<String, String> real, BiConsumer<String, Object> afterCall) {
        return (Consumer<String, String>) Proxy.newProxyInstance(
                Payer.class.getClassLoader(), new Class<?>[] {Consumer.class}, (proxy, method, arguments) -> {
                    try {
                        Object result = method.invoke(real, arguments);
                        afterCall.accept(method.getName(), result);
                        return result;
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    /** Runs this code once, inside the first poll of the consumer that returns records. */
    void afterFirstRecords(Runnable code) {
        AtomicBoolean armed = new AtomicBoolean(true);
        wrapConsumer((method, result) -> {
            if (result instanceof ConsumerRecords<?, ?> records && !records.isEmpty() && armed.getAndSet(false)) {
                code.run();
            }
        });
    }

    /** Subscribes with a listener that runs this code when the consumer receives partitions. */
    void onAssign(Runnable code) {
        consumer.subscribe(topics(), new ConsumerRebalanceListener() {
            @Override
            public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}

            @Override
            public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
                code.run();
            }
        });
    }

    /** Subscribes with a listener that runs this code when the consumer gives up partitions. */
    void onRevoke(Runnable code) {
        consumer.subscribe(topics(), new ConsumerRebalanceListener() {
            @Override
            public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
                code.run();
            }

            @Override
            public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}
        });
    }

    /** Polls in a transaction until the classic consumer has joined its group again. */
    void rebalance(Transaction<String, String> transaction) {
        int generation = consumer.groupMetadata().generationId();
        consumer.enforceRebalance();
        repeatUntil(
                () -> pay(transaction, transaction.poll(consumer, POLL)),
                () -> consumer.groupMetadata().generationId() > generation);
    }

    void recreate() {
        retry(producer::recreate).orElseThrow();
    }

    /** Runs the program until it has followed the action of a failure. */
    void meet(Mishap fault) {
        int earlier = errors.size();
        strike(fault);
        repeatUntil(this::step, () -> errors.size() > earlier);
    }

    void order(String... values) {
        for (String value : values) {
            kafka.produce(ORDERS.topic(), "key", value);
        }
    }

    Transaction<String, String> begin() {
        return producer.beginTransaction().orElseThrow();
    }

    /** One transaction of the guide's program, with its recovery. */
    void step() {
        try (var transaction = begin()) {
            pay(transaction, transaction.poll(consumer, POLL));
            retry(transaction::commit).orElseThrow();
        } catch (TxnException e) {
            follow(e);
        }
    }

    void follow(TxnException failure) {
        errors.add(failure.error());
        if (failure.error().action() == Action.STOP) {
            throw failure;
        }
        if (failure.error().action() == Action.RECREATE) {
            recreate();
        }
    }

    static void pay(Transaction<String, String> transaction, Iterable<ConsumerRecord<String, String>> orders) {
        orders.forEach(order -> transaction.send(new ProducerRecord<>("payments", order.value())));
    }

    /** {@return the first poll with records} */
    ConsumerRecords<String, String> await(Callable<ConsumerRecords<String, String>> poll) {
        return eventually("records")
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(1))
                .until(poll, records -> !records.isEmpty());
    }

    ConsumerRecords<String, String> awaitRecords(Transaction<String, String> transaction) {
        return await(() -> transaction.poll(consumer, POLL));
    }

    void repeatUntil(Runnable step, Callable<Boolean> condition) {
        eventually("the end of the steps")
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(1))
                .until(() -> {
                    step.run();
                    return condition.call();
                });
    }

    /** Writes orders, and runs the program until the last one is paid. */
    void orderAndPay(String... values) {
        order(values);
        repeatUntil(this::step, () -> payments().contains(values[values.length - 1]));
    }

    /** A last order shows that no repeated payment follows. */
    void assertPays(String... values) {
        orderAndPay("last");
        List<String> expected = new ArrayList<>(List.of(values));
        expected.add("last");
        assertThat(payments()).isEqualTo(expected);
    }

    List<String> payments() {
        return kafka.records("payments").stream().map(TopicRecord::value).toList();
    }

    /** The ways in which the next transaction with records fails. */
    enum Mishap {
        ABORT,
        DOUBT_COMMITTED,
        DOUBT_NOT_COMMITTED
    }

    void strike(Mishap fault) {
        switch (fault) {
            case ABORT -> kafka.faults().on(ApiKey.PRODUCE).topic("payments").answerWith(Errors.TRANSACTION_ABORTABLE);
            case DOUBT_COMMITTED ->
                commit().changeAnswer(
                                EndTxnResponseData.class, answer -> answer.setErrorCode(Errors.PRODUCER_FENCED.code()));
            case DOUBT_NOT_COMMITTED -> commit().answerWith(Errors.PRODUCER_FENCED);
        }
    }

    private Fault commit() {
        return kafka.faults().on(ApiKey.END_TXN).where(EndTxnRequestData.class, EndTxnRequestData::committed);
    }

    @Override
    public void close() {
        if (consumer != null) {
            consumer.close(CloseOptions.timeout(Duration.ofSeconds(1)));
        }
        if (producer != null) {
            producer.close();
        }
        admin.close();
    }
}
