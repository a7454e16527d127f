package io.github.kafkatxn.soak;

import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Outputs;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.Topic;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * One instance of the application, in its own process. It stops when its standard input ends. Until then it prints the
 * used heap every 30 seconds. If the processor stops earlier, the instance prints the reason.
 */
final class SoakInstance {
    static final String MEMORY = "memory ";
    static final String STOPPED = "stopped ";
    static final Duration MEMORY_INTERVAL = Duration.ofSeconds(30);

    private final Topic<String, Integer> output;
    private final int otherSystem;

    private SoakInstance(Topic<String, Integer> output, int otherSystem) {
        this.output = output;
        this.otherSystem = otherSystem;
    }

    /**
     * Runs the instance.
     *
     * @param args bootstrap servers, group, group protocol, input, output, dead-letter topic, port of the other system,
     *     name of the instance
     */
    public static void main(String[] args) throws Exception {
        SoakInstance instance = new SoakInstance(SoakRecord.topic(args[4]), Integer.parseInt(args[6]));
        ExactlyOnceProcessor processor = ExactlyOnceProcessor.builder(args[0], args[1])
                .consumerProperty("group.protocol", args[2])
                .on(SoakRecord.topic(args[3]), instance::transform)
                .deadLetterTopic(args[5])
                .build();
        processor.start();
        atEndOfInput(processor::stop);

        Optional<StopReason> reason = Optional.empty();
        while (reason.isEmpty()) {
            reason = processor.awaitStop(MEMORY_INTERVAL);
            printMemory();
        }
        if (!reason.get().isRequested()) {
            System.out.println(STOPPED + reason.get());
        }
    }

    static void atEndOfInput(Runnable stop) {
        Thread input = new Thread(() -> stopAtEndOfInput(stop), "end-of-input");
        input.setDaemon(true);
        input.start();
    }

    private static void stopAtEndOfInput(Runnable stop) {
        try {
            while (System.in.read() >= 0) {
                // The test sends no data. It only closes the stream.
            }
        } catch (IOException e) {
            System.err.println("standard input: " + e);
        }
        stop.run();
    }

    static void printMemory() {
        System.gc();
        long heap = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
        System.out.println(MEMORY + (heap >> 10));
    }

    private void transform(ConsumerRecord<String, Integer> input, Outputs outputs) throws Exception {
        SoakRecord record = new SoakRecord(input.value());
        for (int i = 0; i < record.outputs(); i++) {
            outputs.send(
                    output,
                    new ProducerRecord<>(output.name(), null, input.timestamp(), input.key(), record.outputValue(i)));
        }
        if (record.isBad()) {
            throw new IllegalArgumentException("bad record " + record);
        }
        work(record, otherSystem);
    }

    static void work(SoakRecord record, int otherSystem) throws IOException, InterruptedException {
        if (record.isSlow()) {
            Thread.sleep(500);
        }
        if (record.needsOtherSystem()) {
            new Socket(InetAddress.getLoopbackAddress(), otherSystem).close();
        }
    }
}
