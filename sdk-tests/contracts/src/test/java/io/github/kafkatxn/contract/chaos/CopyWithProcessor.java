package io.github.kafkatxn.contract.chaos;

import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Outputs;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.ProcessorListener;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.TransactionListener;
import io.github.kafkatxn.producer.TransactionListener.OffsetsPath;
import io.github.kafkatxn.producer.TransactionListener.Outcome;
import io.github.kafkatxn.producer.TransactionStats;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.serialization.Serdes;
import org.jspecify.annotations.Nullable;

/**
 * Copies a topic with an {@link ExactlyOnceProcessor} that has one lane. Reports the phases of the transactions of the
 * first producer only, because the second producer usually has another coordinator. Never reports
 * {@link Phase#OFFSETS}, because the processor has no event before it adds the offsets.
 */
final class CopyWithProcessor implements TransactionListener, ProcessorListener {
    private static final String INSTANCE = "copy";

    /** The producer property that passes this object to the interceptors. */
    private static final String PROPERTY = "chaos.copy";

    /**
     * The end of each transaction allows this many further transforms. Without a limit, a few large transactions could
     * copy all records before the first producer is in its phase.
     */
    private static final int RECORDS_PER_TRANSACTION = 30;

    private final Topic<String, String> output;
    private final Topic<String, String> sizeLimited;
    private final PhaseListener phaseListener;
    private final CountDownLatch remaining;
    private final Semaphore room = new Semaphore(RECORDS_PER_TRANSACTION);

    /** The number of transactions that the first producer has begun. */
    private final AtomicInteger transactions = new AtomicInteger();

    /** The number of records in the open transaction of the first producer. */
    private final AtomicInteger sent = new AtomicInteger();

    /** From this transaction on, one output is too large. It is -1 after a broker has rejected such an output. */
    private volatile int abortOnce;

    /**
     * Prepares a copy. Each record has two outputs, so that {@link Phase#SEND} can begin in every transaction.
     *
     * @param sizeLimited the topic of the second output; it rejects records of more than 1,000 bytes
     * @param abortOnce number of the transaction that the processor has to abort, or -1
     */
    CopyWithProcessor(String output, int records, String sizeLimited, int abortOnce, PhaseListener phaseListener) {
        this.output = stringTopic(output);
        this.remaining = new CountDownLatch(records);
        this.sizeLimited = stringTopic(sizeLimited);
        this.abortOnce = abortOnce;
        this.phaseListener = phaseListener;
    }

    private static Topic<String, String> stringTopic(String name) {
        return Topic.of(name, Serdes::String, Serdes::String);
    }

    /** {@return the transactional id of the first producer} */
    static String transactionalId(String group) {
        return group + "/" + INSTANCE + "/0/0";
    }

    /** Copies until all records are committed. */
    void run(ProcessorBuilder<ExactlyOnceProcessor> settings, String input, Duration limit) {
        try (ExactlyOnceProcessor processor = settings.instance(INSTANCE)
                .commitInterval(Duration.ofMillis(100))
                .producerProperty("interceptor.classes", PhaseInterceptor.class.getName())
                .producerProperty(PROPERTY, this)
                .listener(this)
                .on(stringTopic(input), this::transform)
                .build()) {
            processor.start();
            if (!remaining.await(limit.toSeconds(), TimeUnit.SECONDS)) {
                throw new AssertionError("copy not finished in time: " + remaining.getCount() + " records remaining, "
                        + processor.stopReason());
            }
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    private void transform(ConsumerRecord<String, String> record, Outputs outputs) throws InterruptedException {
        room.acquire();
        outputs.send(output, record.key(), record.value());
        outputs.send(sizeLimited, new ProducerRecord<>(sizeLimited.name(), 0, null, ""));
    }

    private void begins(Phase phase) {
        phaseListener.begins(transactions.get(), phase);
    }

    private static boolean isReported(String transactionalId) {
        return transactionalId.endsWith("/0");
    }

    @Override
    public void onBegin(String transactionalId) {
        if (isReported(transactionalId)) {
            transactions.incrementAndGet();
            sent.set(0);
        }
    }

    @Override
    public void onOffsets(String transactionalId, OffsetsPath path) {
        if (isReported(transactionalId)) {
            begins(Phase.COMMIT);
        }
    }

    @Override
    public void onEnd(String transactionalId, Outcome outcome, TransactionStats stats, Optional<TxnError> error) {
        if (isReported(transactionalId)) {
            List.of(Phase.values()).forEach(phaseListener::ended);
        }
        room.release(RECORDS_PER_TRANSACTION);
    }

    /** The only worker must be free for the next attempt, because no later record can be committed before it. */
    @Override
    public void onTransformRetry(int lane, TopicPartition partition, long offset, Throwable cause) {
        room.release((int) remaining.getCount() + 1);
    }

    @Override
    public void onProcessed(int lane, int records) {
        for (int i = 0; i < records; i++) {
            remaining.countDown();
        }
    }

    /** Reports the phases that begin between two events of the processor. */
    public static final class PhaseInterceptor implements ProducerInterceptor<byte[], byte[]> {
        private @Nullable CopyWithProcessor copy;

        /** {@code KafkaProducer} calls this. */
        public PhaseInterceptor() {}

        @Override
        public void configure(Map<String, ?> configs) {
            if (isReported(String.valueOf(configs.get("transactional.id")))) {
                copy = (CopyWithProcessor) configs.get(PROPERTY);
            }
        }

        /** The thread of the transaction calls this. */
        @Override
        public ProducerRecord<byte[], byte[]> onSend(ProducerRecord<byte[], byte[]> record) {
            if (copy == null || copy.sent.incrementAndGet() != 2) {
                return record;
            }
            int transaction = copy.transactions.get();
            copy.begins(Phase.SEND);
            boolean aborts = copy.abortOnce > 0 && transaction >= copy.abortOnce;
            // In another partition, the large record has a record batch of its own.
            return aborts ? new ProducerRecord<>(record.topic(), 1, null, new byte[5_000]) : record;
        }

        /** The network thread of the producer calls this. The processor aborts the transaction afterwards. */
        @Override
        public void onAcknowledgement(RecordMetadata metadata, @Nullable Exception exception) {
            if (copy != null && exception instanceof RecordTooLargeException) {
                copy.abortOnce = -1;
                copy.begins(Phase.ABORT);
            }
        }

        @Override
        public void close() {}
    }
}
