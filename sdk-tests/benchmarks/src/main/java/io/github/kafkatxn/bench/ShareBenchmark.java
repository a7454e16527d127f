package io.github.kafkatxn.bench;

import io.github.kafkatxn.processor.ShareProcessor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** Compares {@link ShareProcessor} with plain share clients on the same broker. Both have their default settings. */
final class ShareBenchmark {
    private static final int RECORDS = 1_000_000;
    private static final int INSTANCES = 3;
    private static final int SLOW_RECORDS = 24;
    private static final int LANES = 16;
    private static final int SENT_TRANSACTIONS = 8_000;
    private static final int JOBS_OF_A_TRANSACTION = 20;
    private static final String NO_LEDGER = "processor";
    private static final String LEDGER = "processor with a ledger";
    private static final String PLAIN = "plain clients";

    private final int rounds;

    ShareBenchmark(int rounds) {
        this.rounds = rounds;
    }

    void run() throws Exception {
        Rounds<Long> oneLane;
        Rounds<Long> manyLanes;
        Rounds<Long> afterTransactions;
        Rounds<Long> withKip;
        String slow;
        try (Broker broker = Broker.ofApacheKafka()) {
            oneLane = compare("Apache Kafka", broker, true);
            manyLanes = compareOnOnePartition(broker);
            afterTransactions = compareAfterTransactions(broker);
            slow = distributeSlowRecords(broker);
        }
        try (Broker broker = Broker.ofReferenceCluster()) {
            withKip = compare("reference cluster", broker, false);
        }
        double ledger = printRatio("exactly-once with a ledger on Apache Kafka", oneLane, LEDGER);
        double atLeastOnce = printRatio("at-least-once on Apache Kafka", oneLane, NO_LEDGER);
        double exactlyOnce = printRatio("exactly-once with KIP-1289 on the reference cluster", withKip, NO_LEDGER);
        printRatio(LANES + " lanes on one partition with a ledger", manyLanes, LEDGER);
        printRatio(LANES + " lanes on one partition with at-least-once", manyLanes, NO_LEDGER);
        printAfterTransactions(afterTransactions);
        System.out.printf("records of each of %d instances with a transform of 1 s: %s%n", INSTANCES, slow);
        System.out.printf(Locale.ROOT, "share %.2f%n", Math.min(ledger, Math.min(atLeastOnce, exactlyOnce)));
    }

    void runAfterTransactions() throws Exception {
        try (Broker broker = Broker.ofApacheKafka()) {
            printAfterTransactions(compareAfterTransactions(broker));
        }
    }

    private static void printAfterTransactions(Rounds<Long> measured) {
        printRatio("transactional input with a ledger", measured, LEDGER);
        printRatio("transactional input with at-least-once", measured, NO_LEDGER);
    }

    private static double printRatio(String title, Rounds<Long> measured, String candidate) {
        Report report = new Report(title + ",");
        report.addRatios("ratio to plain clients:", measured.ratios(candidate, PLAIN, Long::doubleValue));
        report.print();
        return measured.ratio(candidate, PLAIN, Long::doubleValue);
    }

    private Rounds<Long> compare(String title, Broker broker, boolean withLedger) throws Exception {
        String input = broker.newInput(RECORDS, 0);
        Map<String, Callable<Long>> candidates = new LinkedHashMap<>();
        copies(broker, 1, withLedger)
                .forEach((name, copy) -> candidates.put(name, () -> Throughput.ofShareGroup(broker, copy, input)));
        return Rounds.run(title + ", records/s", rounds, candidates);
    }

    /** Each lane reads the claims of all others, so this is the worst case for a ledger. */
    private Rounds<Long> compareOnOnePartition(Broker broker) throws Exception {
        String input = broker.newInput(Shape.SIMPLE.withPartitions(1, Shape.SIMPLE.outputPartitions()), RECORDS, 0);
        Map<String, Callable<Long>> candidates = new LinkedHashMap<>();
        copies(broker, LANES, true)
                .forEach((name, copy) -> candidates.put(name, () -> Throughput.ofManyMembers(broker, copy, input)));
        return Rounds.run("Apache Kafka, " + LANES + " lanes on one partition, records/s", rounds, candidates);
    }

    /** The input of a queue behind this library has markers and aborted records. */
    private Rounds<Long> compareAfterTransactions(Broker broker) throws Exception {
        String input = broker.newTransactionalInput(SENT_TRANSACTIONS, JOBS_OF_A_TRANSACTION);
        Map<String, Callable<Long>> candidates = new LinkedHashMap<>();
        copies(broker, 1, true)
                .forEach((name, copy) -> candidates.put(name, () -> Throughput.ofManyMembers(broker, copy, input)));
        return Rounds.run("Apache Kafka, transactional input, offsets/s", rounds, candidates);
    }

    private static Map<String, Copy> copies(Broker broker, int members, boolean withLedger) throws Exception {
        String dead = broker.newTopic("dead");
        Map<String, Copy> copies = new LinkedHashMap<>();
        copies.put(PLAIN, (servers, group, input, output) -> {
            List<Copy.Running> running = IntStream.range(0, members)
                    .mapToObj(member -> startPlainClients(servers, group, input, output))
                    .toList();
            return () -> {
                for (Copy.Running member : running) {
                    member.close();
                }
            };
        });
        copies.put(NO_LEDGER, ProcessorCopy.ofShareGroup(dead, members, false));
        if (withLedger) {
            copies.put(LEDGER, ProcessorCopy.ofShareGroup(dead, members, true));
        }
        return copies;
    }

    /** Flushes the outputs of each poll. The next poll acknowledges its records. */
    @SuppressWarnings("FutureReturnValueIgnored") // flush() waits for the records.
    private static Copy.Running startPlainClients(String servers, String group, String input, String output) {
        var producer = Clients.producer(servers, Map.of());
        var consumer = new KafkaShareConsumer<>(
                Map.<String, Object>of("bootstrap.servers", servers, "group.id", group),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer());
        consumer.subscribe(List.of(input));
        BackgroundLoop loop = BackgroundLoop.start("plain share clients", () -> {
            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(100))) {
                producer.send(new ProducerRecord<>(output, record.key(), record.value()));
            }
            producer.flush();
        });
        return () -> {
            loop.close();
            consumer.close();
            producer.close();
        };
    }

    /** {@return how many records each instance has processed, of a backlog that one poll could acquire} */
    private static String distributeSlowRecords(Broker broker) throws Exception {
        String input = broker.newInput(SLOW_RECORDS, 0);
        String dead = broker.newTopic("dead");
        String group = broker.newShareGroup();
        AtomicIntegerArray counts = new AtomicIntegerArray(INSTANCES);
        List<ShareProcessor> instances = new ArrayList<>();
        try {
            for (int i = 0; i < INSTANCES; i++) {
                int instance = i;
                instances.add(ShareProcessor.builder(broker.bootstrapServers(), group)
                        .atLeastOnce()
                        .deadLetterTopic(dead)
                        .on(ProcessorCopy.bytes(input), (record, outputs) -> {
                            Thread.sleep(1_000);
                            counts.incrementAndGet(instance);
                        })
                        .build());
            }
            instances.forEach(ShareProcessor::start);
            long start = System.nanoTime();
            while (IntStream.range(0, INSTANCES).map(counts::get).sum() < SLOW_RECORDS) {
                if (System.nanoTime() - start > TimeUnit.MINUTES.toNanos(1)) {
                    throw new IllegalStateException("After a minute, the instances have processed only " + counts);
                }
                Thread.sleep(50);
            }
            return counts.toString();
        } finally {
            instances.forEach(ShareProcessor::close);
        }
    }
}
