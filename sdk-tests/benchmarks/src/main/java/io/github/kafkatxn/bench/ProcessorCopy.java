package io.github.kafkatxn.bench;

import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.Topic;
import org.apache.kafka.common.serialization.Serdes;

/** Copies with {@link ExactlyOnceProcessor} and its default settings. */
final class ProcessorCopy {
    private ProcessorCopy() {}

    static Copy withDefaults() {
        return (bootstrapServers, group, input, output) -> {
            Topic<byte[], byte[]> copies = bytes(output);
            Processor processor = ExactlyOnceProcessor.builder(bootstrapServers, group)
                    .on(bytes(input), (record, outputs) -> outputs.send(copies, record.key(), record.value()))
                    .build();
            processor.start();
            return processor::close;
        };
    }

    static Topic<byte[], byte[]> bytes(String topic) {
        return Topic.of(topic, Serdes::ByteArray, Serdes::ByteArray);
    }
}
