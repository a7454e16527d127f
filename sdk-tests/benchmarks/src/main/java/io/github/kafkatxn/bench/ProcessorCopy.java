package io.github.kafkatxn.bench;

import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.ShareProcessor;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.TransactionListener;
import java.time.Duration;
import java.util.Map;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;

/** Copies with the processors of this project and their default settings. */
final class ProcessorCopy {
    private ProcessorCopy() {}

    static <V> Copy withDefaults(Serde<V> values) {
        return (bootstrapServers, group, input, output) -> start(
                ExactlyOnceProcessor.builder(bootstrapServers, group),
                Topic.of(input, Serdes::ByteArray, () -> values),
                Topic.of(output, Serdes::ByteArray, () -> values),
                false);
    }

    /** Gives the properties to all its clients, and reports each transaction to the listener. */
    static Copy withClientProperties(Map<String, Object> properties, TransactionListener listener) {
        return (bootstrapServers, group, input, output) -> {
            var builder = ExactlyOnceProcessor.builder(bootstrapServers, group).transactionListener(listener);
            properties.forEach(builder::clientProperty);
            return start(builder, bytes(input), bytes(output), false);
        };
    }

    /** Each transform makes a {@link SlowCall}. */
    static Copy withSlowTransform(int parallelism) {
        return (bootstrapServers, group, input, output) -> start(
                ExactlyOnceProcessor.builder(bootstrapServers, group).parallelism(parallelism),
                bytes(input),
                bytes(output),
                true);
    }

    /** Sends the bad records of {@link Broker#newInput} to a dead-letter topic, because it cannot deserialize them. */
    static Copy withDeadLetters(String deadLetterTopic) {
        return (bootstrapServers, group, input, output) -> start(
                ExactlyOnceProcessor.builder(bootstrapServers, group).deadLetterTopic(deadLetterTopic),
                Topic.of(input, Serdes::ByteArray, Broker::rejectingSerde),
                bytes(output),
                false);
    }

    /** Without a ledger, it is exactly-once only if the broker supports share acknowledgements in transactions. */
    static Copy ofShareGroup(String deadLetterTopic, int lanes, boolean withLedger) {
        return (bootstrapServers, group, input, output) -> {
            Topic<byte[], byte[]> outputTopic = bytes(output);
            var builder = ShareProcessor.builder(bootstrapServers, group)
                    .on(bytes(input), (record, outputs) -> outputs.send(outputTopic, record.key(), record.value()))
                    .deadLetterTopic(deadLetterTopic)
                    .lanes(lanes);
            Processor processor =
                    (withLedger ? builder.ledgerTopicPrefix(group + "-ledger-") : builder.atLeastOnce()).build();
            processor.createTopics(Duration.ofSeconds(30));
            processor.start();
            return processor::close;
        };
    }

    private static <V> Copy.Running start(
            ProcessorBuilder<? extends Processor> builder,
            Topic<byte[], V> input,
            Topic<byte[], V> output,
            boolean slow) {
        Processor processor = builder.on(input, (record, outputs) -> {
                    if (slow) {
                        SlowCall.make();
                    }
                    outputs.send(output, record.key(), record.value());
                })
                .build();
        processor.start();
        return processor::close;
    }

    static Topic<byte[], byte[]> bytes(String topic) {
        return Topic.of(topic, Serdes::ByteArray, Serdes::ByteArray);
    }
}
