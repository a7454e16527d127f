package io.github.kafkatxn.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Runs the benchmarks that the arguments name. */
final class Bench {
    private static final String USAGE = """
            Arguments: [ROUNDS] BENCHMARK...
            ROUNDS is from 1 to 99, default 5. Times are for 5 rounds on 2 cores.

            frontier   compares the candidates on one broker, 28 minutes: processor, loop, record-loop, spring, spring-tuned,
                       spring-record, streams, streams-tuned and plain. Name parts of it to run only those:
                       full      records/s in a backlog, 3 minutes
                       process   time, CPU and memory of a new JVM of 256 MB for a backlog, 9 minutes
                       rate      delay and broker CPU at 50, 2,000 and 20,000 records/s, 8 minutes
                       poison    records/s with 1 % bad records and a dead-letter topic, 3 minutes
                       parallel  records/s of a transform that waits 5 ms, with several threads, 4 minutes
            shapes     compares them in the shapes of production, 39 minutes. Name parts of it to run only those:
                       backlog   records/s, 12 minutes; or one of backlog-json (JSON of 1 KB), backlog-wide (256 output
                                 partitions), backlog-large (records of 10 KB) and backlog-distant (a round trip of 20 ms)
                       wide      delay, broker CPU and markers at 2,000 records/s to 64 partitions, 3 minutes
                       distant   the same to 4 partitions with a round trip of 20 ms, 3 minutes
                       fleet     delay and CPU of twelve instances at 2,000, 200 and no records/s, 14 minutes
                       replicas  records/s and delay with three brokers and three replicas, 6 minutes; or only
                                 replicas-backlog
                       quota     records and failed transactions of the processor under a quota of bytes and one of
                                 requests, beside a plain transactional loop, 3 minutes
            share      compares ShareProcessor with plain share clients, on Apache Kafka and the reference cluster, 9 minutes
            share-transactional  only its part whose input has transaction markers and aborted records
            faults     the longest wait of a record during a crash, a rolling deployment and the restart of a broker,
                       for two instances of the processor and of Kafka Streams, 14 minutes
            check      tries each fault of examples/check on plain, spring, spring-waiting, streams, producer, loop and
                       processor, 6 minutes. These two show failures on Apache Kafka; none of the three has rounds:
            late-commit      a commit has no response for 65 s, 6 minutes
            aborted-offsets  a transaction follows an abort, 1 minute; -Dbench.jvm=-Dbench.client=JAR replaces kafka-clients
            pool       compares TransactionPool with one producer behind a lock, for 64 threads that commit 3 records
                       at a time, 1 minute
            jdbc       measures JdbcTransform on PostgreSQL. Name a part of it to run only that:
                       updates     beside the same updates without Kafka, 2 minutes
                       bad-values  one partition with 1 % of values that violate a constraint, beside none, 2 minutes
            transaction  the time of begin, 8 records, offsets and commit, beside KafkaProducer, in three times as many
                       rounds, 11 minutes. Name parts of it to run only those:
                       near      one broker, 2 minutes
                       distant   one broker with a round trip of 20 ms, 2 minutes
                       replicas  three brokers and three replicas, 3 minutes
                       replicas-one-leader  the same with one leader for all outputs
                       replicas-pause       the same with three leaders, and a pause of 2 s before each transaction
                       near-1ms, replicas-1ms  near and replicas with add.partitions.to.txn.retry.backoff.ms=1
            delay      the time from a request until its two records are visible, on three replicas, at 20 and 200
                       requests/s: pool, outbox, plain-pool, loop, record-loop, processor and plain-loop, 3 minutes
            send       compares Transaction.send with KafkaProducer.send
            offsets    compares Transaction.sendOffsetsToTransaction with that of KafkaProducer
            classify   measures how long it takes to classify an error
            tracing    compares the CPU time of an unsampled trace with that of spring-kafka
            capacity   writes a million records to the reference cluster and reads them; use -Dbench.heap=512m

            -Dbench.only=REGEX   measures only the candidates with a matching name, such as processor
            -Dbench.jvm=OPTIONS  makes Maven pass options to the JVM of the benchmark, such as -XX:StartFlightRecording
                                 or these two:
            -Dbench.records=N    the size of a backlog of small records, default 3000000
            -Dbench.warmUp=N     the seconds of the first warm-up of frontier, shapes, transaction and delay, default 50;
                                 at least one round
            """;

    private static final List<String> BENCHMARKS = List.of(
            "frontier",
            "shapes",
            "share",
            "share-transactional",
            "faults",
            "check",
            "late-commit",
            "aborted-offsets",
            "pool",
            "jdbc",
            "transaction",
            "delay",
            "send",
            "offsets",
            "classify",
            "tracing",
            "capacity");

    private static final Map<String, List<String>> PARTS = Map.of(
            "frontier",
            CopyBenchmark.PARTS,
            "shapes",
            ShapesBenchmark.PARTS,
            "jdbc",
            JdbcBenchmark.PARTS,
            "transaction",
            TransactionBenchmark.PARTS);

    private Bench() {}

    public static void main(String[] args) throws Exception {
        if (List.of(args).contains("help")) {
            System.out.print(USAGE);
            return;
        }
        boolean hasRounds = args.length > 0 && args[0].matches("[1-9][0-9]?");
        int rounds = hasRounds ? Integer.parseInt(args[0]) : 5;
        List<String> names = List.of(args).subList(hasRounds ? 1 : 0, args.length);
        List<String> benchmarks = names.stream().filter(BENCHMARKS::contains).toList();
        List<String> known = new ArrayList<>(benchmarks);
        benchmarks.forEach(benchmark -> known.addAll(PARTS.getOrDefault(benchmark, List.of())));
        if (benchmarks.isEmpty() || !known.containsAll(names)) {
            System.err.print(USAGE);
            System.exit(2);
        }
        Comparisons compare = new Comparisons(rounds);
        try (Clusters clusters = new Clusters()) {
            for (String benchmark : benchmarks) {
                switch (benchmark) {
                    case "frontier" ->
                        new CopyBenchmark(rounds, compare).run(clusters.of(1), named(CopyBenchmark.PARTS, names));
                    case "shapes" ->
                        new ShapesBenchmark(rounds, clusters, compare).run(named(ShapesBenchmark.PARTS, names));
                    case "transaction" ->
                        new TransactionBenchmark(rounds * 3, clusters, compare)
                                .run(named(TransactionBenchmark.PARTS, names));
                    case "delay" -> new DelayBenchmark(rounds).run(clusters.of(3), compare.warmUp(clusters.of(3)));
                    case "jdbc" -> {
                        clusters.stop();
                        JdbcBenchmark.run(rounds, named(JdbcBenchmark.PARTS, names));
                    }
                    default -> {
                        clusters.stop();
                        runAlone(benchmark, rounds);
                    }
                }
            }
        }
        System.exit(0); // A candidate can leave threads behind after a fault.
    }

    /** Runs a benchmark that starts its own cluster, if it needs one. */
    private static void runAlone(String benchmark, int rounds) throws Exception {
        switch (benchmark) {
            case "share" -> new ShareBenchmark(rounds).run();
            case "share-transactional" -> new ShareBenchmark(rounds).runAfterTransactions();
            case "faults" -> FaultsBenchmark.run(rounds);
            case "check" -> CheckBenchmark.run();
            case "late-commit" -> LateCommitBenchmark.run();
            case "aborted-offsets" -> AbortedOffsetsBenchmark.run();
            case "pool" -> new PoolBenchmark(rounds).run();
            case "send" -> new SendBenchmark(rounds * 5).run();
            case "offsets" -> new OffsetsBenchmark(rounds).run();
            case "classify" -> new ClassifyBenchmark(rounds).run();
            case "tracing" -> new TracingBenchmark(rounds).run();
            default -> CapacityBenchmark.run();
        }
    }

    /** {@return the parts that the arguments name, or all parts if they name none} */
    private static List<String> named(List<String> parts, List<String> names) {
        List<String> named = names.stream().filter(parts::contains).toList();
        return named.isEmpty() ? parts : named;
    }
}
