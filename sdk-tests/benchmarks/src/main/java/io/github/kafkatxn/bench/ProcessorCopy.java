package io.github.kafkatxn.bench;

import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.RecordTransform;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.tracing.RecordHook;
import java.util.List;
import java.util.function.Function;
import org.apache.kafka.common.serialization.Serdes;

/** Copies with {@link ExactlyOnceProcessor} and its default settings. */
final class ProcessorCopy {
    private ProcessorCopy() {}

    static Copy withDefaults() {
        return with(ProcessorCopy::copyTo, List.of());
    }

    /** The function receives the name of the output. */
    static Copy with(Function<String, RecordTransform<byte[], byte[]>> transform, List<RecordHook> hooks) {
        return (bootstrapServers, group, input, output) -> {
            var builder =
                    ExactlyOnceProcessor.builder(bootstrapServers, group).on(bytes(input), transform.apply(output));
            hooks.forEach(builder::hook);
            Processor processor = builder.build();
            processor.start();
            return processor::close;
        };
    }

    static RecordTransform<byte[], byte[]> copyTo(String output) {
        Topic<byte[], byte[]> copies = bytes(output);
        return (record, outputs) -> outputs.send(copies, record.key(), record.value());
    }

    static Topic<byte[], byte[]> bytes(String topic) {
        return Topic.of(topic, Serdes::ByteArray, Serdes::ByteArray);
    }
}
