package io.github.kafkatxn.bench;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/** A running copy, a producer that writes its input at a steady rate, and a consumer that reads its output. */
final class SteadyLoad implements AutoCloseable {
    private static final Duration MEASURED = Duration.ofSeconds(3);

    private final Shape shape;
    private final String input;
    private final KafkaProducer<byte[], byte[]> producer;
    private final KafkaConsumer<byte[], byte[]> consumer;
    private final Copy.Running copy;
    private final BackgroundLoop reader;
    private final ClientCpu clients;
    private final BlockingQueue<Arrival> arrivals = new LinkedBlockingQueue<>();

    /** The offset after the last record of each partition. Only the reader uses it. */
    private final long[] nextOffsets;

    /**
     * A record that the consumer has received. Both times are those of {@link System#nanoTime()}.
     *
     * @param markers the offsets between the previous record of the partition and this one
     */
    private record Arrival(long sent, long received, long markers) {}

    SteadyLoad(Broker broker, Shape shape, Copy copy) throws Exception {
        this.shape = shape;
        this.nextOffsets = new long[shape.outputPartitions()];
        this.input = broker.newTopic("input", shape.inputPartitions());
        String output = broker.newTopic("output", shape.outputPartitions());
        this.producer = Clients.producer(broker.bootstrapServers(), Map.of("linger.ms", 0));
        this.consumer = Clients.consumer(broker.bootstrapServers(), broker.newName("reader"));
        consumer.assign(broker.partitions(output));
        this.reader = BackgroundLoop.start("reader of " + output, this::read);
        this.clients = new ClientCpu();
        try {
            this.copy = copy.start(broker.bootstrapServers(shape), broker.newName("group"), input, output);
        } catch (Exception e) {
            reader.close();
            throw e;
        }
    }

    private void read() {
        for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(100))) {
            long markers = record.offset() - nextOffsets[record.partition()];
            nextOffsets[record.partition()] = record.offset() + 1;
            arrivals.add(new Arrival(ByteBuffer.wrap(record.value()).getLong(), System.nanoTime(), markers));
        }
    }

    /** Sends records for some seconds, and waits until all their copies have arrived. */
    Latency measure(int recordsPerSecond, Duration rampUp) throws InterruptedException {
        send(recordsPerSecond, rampUp);
        long start = System.nanoTime();
        Duration cpu = Broker.cpuTime();
        Duration cpuOfClients = clients.total();
        int sent = send(recordsPerSecond, MEASURED);
        List<Arrival> measured = await(sent, start);
        double brokerCpu = Broker.cpuTime().minus(cpu).toMillis() / (double) MEASURED.toSeconds();
        double clientCpu = clients.total().minus(cpuOfClients).toMillis() / (double) MEASURED.toSeconds();
        long[] nanos = measured.stream()
                .mapToLong(arrival -> arrival.received - arrival.sent)
                .toArray();
        long markers = measured.stream().mapToLong(Arrival::markers).sum();
        return Latency.of(nanos, brokerCpu, clientCpu, markers / (double) sent);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // A record that was not sent does not arrive.
    private int send(int recordsPerSecond, Duration time) throws InterruptedException {
        int sent = 0;
        long start = System.nanoTime();
        long elapsed = 0;
        while (elapsed < time.toNanos()) {
            for (; sent < elapsed * recordsPerSecond / 1_000_000_000; sent++) {
                byte[] value = ByteBuffer.allocate(shape.valueBytes())
                        .putLong(System.nanoTime())
                        .array();
                producer.send(new ProducerRecord<>(input, shape.key(sent), value));
            }
            Thread.sleep(1);
            elapsed = System.nanoTime() - start;
        }
        return sent;
    }

    /** {@return the arrivals of the records that were sent after the start} */
    private List<Arrival> await(int records, long start) throws InterruptedException {
        List<Arrival> measured = new ArrayList<>(records);
        while (measured.size() < records) {
            Arrival next = arrivals.poll(30, TimeUnit.SECONDS);
            if (next == null) {
                throw new IllegalStateException("Only " + measured.size() + " of " + records + " records have arrived");
            }
            if (next.sent >= start) {
                measured.add(next);
            }
        }
        return measured;
    }

    @Override
    public void close() {
        copy.close();
        reader.close();
        consumer.close();
        producer.close();
    }
}
