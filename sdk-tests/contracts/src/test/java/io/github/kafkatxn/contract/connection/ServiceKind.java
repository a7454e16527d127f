package io.github.kafkatxn.contract.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.TopicsFixture;
import io.github.kafkatxn.loop.RecordLoop;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.RecordTransform;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnException;
import io.github.kafkatxn.result.TxnResult;
import io.github.kafkatxn.share.TransactionalShareConsumer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The ways to copy a topic in transactions. */
enum ServiceKind {
    /** The control: it shows what an event costs without the SDK. */
    PLAIN_CLIENTS,
    PRODUCER,
    LOOP,
    PROCESSOR,
    /** A producer with share acknowledgements. It needs KIP-1289. */
    SHARE_PRODUCER;

    private static final Duration POLL = Duration.ofMillis(200);

    /** Builds the clients on this thread, and returns the code for the thread of the service. */
    Runnable build(Service service) {
        return switch (this) {
            case PLAIN_CLIENTS -> plainClients(service);
            case PRODUCER -> producer(service);
            case LOOP -> loop(service);
            case PROCESSOR -> processor(service);
            case SHARE_PRODUCER -> shareProducer(service);
        };
    }

    @SuppressWarnings("FutureReturnValueIgnored") // commitTransaction() throws if a record was not sent
    private static Runnable plainClients(Service service) {
        var consumer = consumer(service);
        Map<String, Object> properties = service.producerProperties();
        properties.put("transactional.id", service.name);
        var producer = new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer());
        return () -> {
            try (consumer;
                    producer) {
                producer.initTransactions();
                while (service.runs()) {
                    var records = consumer.poll(POLL);
                    if (!records.isEmpty()) {
                        producer.beginTransaction();
                        service.onBegin(service.name);
                        records.forEach(record -> producer.send(new ProducerRecord<>(service.output, record.value())));
                        producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
                        producer.commitTransaction();
                        service.commits.incrementAndGet();
                    }
                }
            }
        };
    }

    private static Runnable producer(Service service) {
        var consumer = consumer(service);
        var producer = TransactionalProducer.create(settings(service), StringSerializer::new, StringSerializer::new);
        return () -> {
            try (consumer;
                    producer) {
                untilAnswered(producer::init).orElseThrow();
                while (service.runs()) {
                    var records = consumer.poll(POLL);
                    copy(
                            service,
                            producer,
                            records,
                            transaction -> transaction.sendOffsetsToTransaction(
                                    records.nextOffsets(), consumer.groupMetadata()));
                }
            }
        };
    }

    private static Runnable shareProducer(Service service) {
        Map<String, Object> properties = service.clientProperties();
        properties.put("group.id", service.name);
        var consumer = untilAnswered(() -> TransactionalShareConsumer.createStrict(
                        properties, new StringDeserializer(), new StringDeserializer()))
                .orElseThrow();
        var producer = TransactionalProducer.create(settings(service), StringSerializer::new, StringSerializer::new);
        return () -> {
            try (consumer;
                    producer) {
                untilAnswered(producer::init).orElseThrow();
                consumer.subscribe(List.of(service.input));
                while (service.runs()) {
                    var records = consumer.poll(POLL);
                    records.forEach(record -> consumer.acknowledge(record, AcknowledgeType.ACCEPT));
                    var taken = consumer.acknowledgementsForTransaction().orElseThrow();
                    copy(
                            service,
                            producer,
                            records,
                            transaction -> transaction.sendShareAcknowledgementsToTransaction(
                                    taken, consumer.shareGroupMetadata().orElseThrow()));
                }
            }
        };
    }

    /** Repeats an aborted transaction. Each other failure ends the service, as it does with plain clients. */
    @SuppressWarnings("FutureReturnValueIgnored") // The transaction keeps the failure.
    private static void copy(
            Service service,
            TransactionalProducer<String, String> producer,
            ConsumerRecords<String, String> records,
            Function<Transaction<String, String>, TxnResult<?>> addInputs) {
        while (!records.isEmpty() && service.runs()) {
            try (var transaction = producer.beginTransaction().orElseThrow()) {
                records.forEach(record -> transaction.send(new ProducerRecord<>(service.output, record.value())));
                addInputs.apply(transaction).orElseThrow();
                untilAnswered(transaction::commit).orElseThrow();
                return;
            } catch (TxnException e) {
                if (e.error().action() != Action.ABORT_AND_REPLAY) {
                    throw e;
                }
            }
        }
    }

    private static <T> TxnResult<T> untilAnswered(Supplier<TxnResult<T>> call) {
        TxnResult<T> result = call.get();
        return result.action().equals(Optional.of(Action.RETRY_CALL)) ? call.get() : result;
    }

    private static Runnable loop(Service service) {
        var loop = RecordLoop.builder(settings(service))
                .consumerProperties(service.clientProperties())
                .on(TopicsFixture.strings(service.input), transform(service))
                .consume(service.name);
        return () -> {
            try (loop) {
                while (service.runs()) {
                    var _ = loop.transact(POLL); // After STOP, the next call throws.
                }
            }
        };
    }

    private static Runnable processor(Service service) {
        var builder = ExactlyOnceProcessor.builder(service.bootstrap.toString(), service.name)
                .on(TopicsFixture.strings(service.input), transform(service))
                .transactionListener(service);
        service.clientProperties().forEach(builder::consumerProperty);
        service.producerProperties().forEach(builder::producerProperty);
        var processor = builder.build();
        return () -> {
            try (processor) {
                processor.createTopics();
                processor.start();
                while (service.runs()) {
                    assertThat(processor.awaitStop(POLL)).isEmpty();
                }
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        };
    }

    private static RecordTransform<String, String> transform(Service service) {
        var output = TopicsFixture.strings(service.output);
        return (record, outputs) -> outputs.send(output, record.key(), record.value());
    }

    private static ProducerSettings settings(Service service) {
        return ProducerSettings.builder()
                .properties(service.producerProperties())
                .transactionalId(service.name)
                .listener(service)
                .build();
    }

    private static KafkaConsumer<String, String> consumer(Service service) {
        Map<String, Object> properties = service.clientProperties();
        properties.put("group.id", service.name);
        properties.put("enable.auto.commit", false);
        var consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(service.input));
        return consumer;
    }
}
