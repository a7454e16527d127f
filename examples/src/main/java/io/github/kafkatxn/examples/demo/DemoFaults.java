package io.github.kafkatxn.examples.demo;

import io.github.kafkatxn.deadletter.DeadLetters;
import io.github.kafkatxn.deadletter.LetterFilter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Makes records, a deployment, instances and a broker fail, one after the other. The application must recover from each
 * fault.
 */
final class DemoFaults {
    /** Number of malformed rows that the demo sends. */
    static final int MALFORMED = 3;

    /** This many consecutive rows reach all partitions. */
    private static final int ROWS_IN_ALL_PARTITIONS = 100;

    private static final Duration LIMIT = Duration.ofMinutes(3);

    private final Optional<StartedKafka> kafka;
    private final String group;
    private final List<InstanceProcess> instances;
    private final RowProducer rows;
    private final RecordCounts outputs;
    private final Signal signal;
    private final Console console;

    DemoFaults(
            Optional<StartedKafka> kafka,
            String group,
            List<InstanceProcess> instances,
            RowProducer rows,
            RecordCounts outputs,
            Signal signal,
            Console console) {
        this.kafka = kafka;
        this.group = group;
        this.instances = instances;
        this.rows = rows;
        this.outputs = outputs;
        this.signal = signal;
        this.console = console;
    }

    /** Kills an instance, pauses another one, and kills a broker. */
    void disturbProcesses() {
        awaitAllInstances();
        killInstance();
        awaitAllInstances();
        pauseInstance();
        awaitAllInstances();
        kafka.ifPresent(this::killBroker);
        awaitAllInstances();
    }

    void sendMalformedRows() {
        awaitAllInstances();
        int before = outputs.dead();
        for (int i = 0; i < MALFORMED; i++) {
            rows.send("\u0000\u0001 not a row");
        }
        console.line("FAULT  sent " + MALFORMED + " malformed rows");
        signal.await(MALFORMED + " more dead letters", LIMIT, () -> outputs.dead() >= before + MALFORMED);
    }

    /** Only a few rows may become dead letters. The others must wait for the good version. */
    void deployBrokenVersion(DeadLetters letters) {
        deploy(Version.BROKEN);
        console.line("FAULT  deployed a version that fails for every row");
        signal.await("rows wait because of maxDeadLettersInARow", LIMIT, () -> suspended() > 0);
        signal.await("a dead letter of the broken version", LIMIT, outputs::hasLettersToReplay);
        console.line("       after " + Instance.MAX_DEAD_LETTERS_IN_A_ROW
                + " dead letters in a row, further rows wait; deploying the good version");
        deploy(Version.GOOD);
        // No other group reads the rows, so the replay needs no retry topic.
        long replayed = letters.replayToInputTopics(LetterFilter.all().exception(Version.BUG))
                .count();
        console.line("       replayed " + replayed + " dead letters of the broken version");
    }

    private void deploy(Version version) {
        instances.forEach(instance -> instance.deploy(version));
        for (InstanceProcess instance : instances) {
            signal.await(
                    instance + " runs the version " + version + "; see " + instance.log(),
                    LIMIT,
                    () -> instance.runs(version));
        }
    }

    private long suspended() {
        return instances.stream()
                .mapToLong(instance -> instance.counters().getOrDefault(Report.SUSPENDED, 0L))
                .sum();
    }

    private void killInstance() {
        InstanceProcess victim = instances.getFirst();
        victim.kill();
        console.line("FAULT  killed " + victim + " (SIGKILL) and started it again");
        console.line("       consumers wait up to 10 s for the transaction that it has left open");
        victim.start();
    }

    /** The other instances must take over its work. When it continues, it must not write the same outputs again. */
    private void pauseInstance() {
        InstanceProcess victim = instances.get(1);
        victim.pause();
        console.line("FAULT  paused " + victim + " (SIGSTOP) until others have done its work");
        awaitOutputs(rows.sent() + ROWS_IN_ALL_PARTITIONS);
        victim.resume();
        console.line("       " + victim + " continues");
    }

    private void killBroker(StartedKafka started) {
        int broker = started.groupCoordinator(group);
        started.kill(broker);
        console.line("FAULT  killed broker " + broker + started.how() + ", the coordinator of the group");
        started.restart(broker);
        console.line("       broker " + broker + " runs again");
    }

    /** Waits until every instance has committed more records, and until all rows sent so far have come out. */
    private void awaitAllInstances() {
        for (InstanceProcess instance : instances) {
            long before = instance.records();
            signal.await(
                    instance + " commits records; see " + instance.log(), LIMIT, () -> instance.records() > before);
        }
        awaitOutputs(rows.sent());
    }

    /** Waits until the rows from 1 to this one have come out. Fails if no row comes out for some time. */
    void awaitOutputs(int last) {
        while (outputs.complete() < last) {
            int before = outputs.different();
            signal.await(
                    "more than " + before + " rows come out, up to row " + last,
                    LIMIT,
                    () -> outputs.different() > before || outputs.complete() >= last);
        }
    }
}
