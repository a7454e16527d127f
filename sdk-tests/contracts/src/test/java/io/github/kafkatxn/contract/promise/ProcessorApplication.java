package io.github.kafkatxn.contract.promise;

import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.StopReason;
import java.util.Optional;

/** Runs the transforms in a processor with one lane. */
record ProcessorApplication(Processor processor) implements Application {

    static Application start(Setup setup) {
        ProcessorBuilder<ExactlyOnceProcessor> builder = ExactlyOnceProcessor.builder(
                        String.valueOf(setup.connection.get("bootstrap.servers")), setup.group)
                .shutdownTimeout(setup.shutdownTimeout);
        setup.connection.forEach(builder::clientProperty);
        setup.consumerProperties.forEach(builder::consumerProperty);
        setup.producerProperties.forEach(builder::producerProperty);
        setup.listeners.forEach(builder::transactionListener);
        setup.instance.ifPresent(builder::instance);
        setup.deadLetterTopic.ifPresent(builder::deadLetterTopic);
        for (Setup.Input input : setup.inputs.values()) {
            builder = builder.on(input.topic(), input.transform());
        }
        for (var option : setup.processorOptions) {
            builder = option.apply(builder);
        }
        Processor processor = builder.build();
        processor.start();
        return new ProcessorApplication(processor);
    }

    @Override
    public Optional<String> stopMessage() {
        return processor.stopReason().map(StopReason::message);
    }

    @Override
    public void close() {
        processor.close();
    }
}
