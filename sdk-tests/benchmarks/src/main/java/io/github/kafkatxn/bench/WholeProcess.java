package io.github.kafkatxn.bench;

import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;

/** A backlog as a deployment meets it: a new JVM with a small heap, from its start to the last commit. */
record WholeProcess(double seconds, CopyProcess.Usage usage) {
    private static final List<String> OPTIONS = List.of("-Xmx256m", "-XX:+UseG1GC", "-XX:+ExitOnOutOfMemoryError");
    private static final long LONGEST_NANOS = TimeUnit.MINUTES.toNanos(3);

    /** With their defaults, or with one transaction for each record, the peers would need minutes for each round. */
    static void compare(Report report, Broker broker, int rounds) throws Exception {
        String input = broker.newInput(Comparisons.RECORDS, 0);
        Map<String, Callable<WholeProcess>> candidates = new LinkedHashMap<>();
        for (Candidate candidate :
                EnumSet.complementOf(EnumSet.of(Candidate.SPRING, Candidate.SPRING_RECORD, Candidate.STREAMS))) {
            candidates.put(candidate.id, () -> measure(broker, candidate, OPTIONS, input));
        }
        System.out.println("process, warm-up of the broker: " + measure(broker, Candidate.LOOP, OPTIONS, input));
        Rounds<WholeProcess> measured = Rounds.run("process", 0, rounds, candidates);
        broker.deleteTopic(input);
        for (String id : candidates.keySet()) {
            String label = "process " + id;
            report.addRatios(label + " speed", measured.ratios(Candidate.PLAIN.id, id, WholeProcess::seconds));
            report.addRatios(
                    label + " speed/spring-tuned",
                    measured.ratios(Candidate.SPRING_TUNED.id, id, WholeProcess::seconds));
            report.addRatios(label + " CPU", measured.ratios(id, Candidate.PLAIN.id, run -> run.usage.cpuSeconds()));
            report.addSpread(label + " peak MB", measured.spread(id, run -> run.usage.peakMegabytes()), 0);
            report.addSpread(label + " bytes/record", measured.spread(id, WholeProcess::bytesOfRecord), 0);
        }
    }

    static WholeProcess measure(Broker broker, Candidate candidate, List<String> options, String input)
            throws Exception {
        String group = broker.newName("group");
        String output = broker.newTopic("output");
        long start = System.nanoTime();
        CopyProcess copy = new CopyProcess(candidate, options, broker.bootstrapServers(), group, input, output);
        try {
            while (broker.committedOffsets(group) < Comparisons.RECORDS) {
                if (!copy.isAlive() || System.nanoTime() - start > LONGEST_NANOS) {
                    throw new IllegalStateException(candidate.title + " has not finished its backlog");
                }
                // Each question costs the broker some CPU.
                Thread.sleep(100);
            }
            WholeProcess measured = new WholeProcess((System.nanoTime() - start) / 1e9, copy.usage());
            long outputs = broker.countCommitted(output);
            if (outputs != Comparisons.RECORDS) {
                throw new IllegalStateException(candidate.title + " has written " + outputs + " outputs for "
                        + Comparisons.RECORDS + " records");
            }
            return measured;
        } finally {
            copy.kill();
            broker.deleteTopic(output);
        }
    }

    private double bytesOfRecord() {
        return usage.allocatedBytes() / Comparisons.RECORDS;
    }

    @Override
    public String toString() {
        return String.format(
                Locale.ROOT,
                "%.1f s, CPU %.1f s, peak %.0f MB, %.0f bytes for each record",
                seconds,
                usage.cpuSeconds(),
                usage.peakMegabytes(),
                bytesOfRecord());
    }
}
