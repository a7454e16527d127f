package io.github.kafkatxn.bench;

import io.github.kafkatxn.check.Application;
import io.github.kafkatxn.check.Verdict;
import io.github.kafkatxn.check.payments.Payments;
import io.github.kafkatxn.examples.CheckedPayOrders;
import java.util.LinkedHashMap;
import java.util.Map;

/** Runs the check of {@code examples/check} on each candidate. */
final class CheckBenchmark {
    private CheckBenchmark() {}

    static void run() throws InterruptedException {
        Map<String, Application> candidates = new LinkedHashMap<>();
        candidates.put("plain", PeerPayments::plain);
        candidates.put("spring", PeerPayments::spring);
        candidates.put("spring-waiting", PeerPayments::springWaiting);
        candidates.put("streams", PeerPayments::streams);
        candidates.put("producer", CheckedPayOrders::run);
        candidates.put("loop", Payments::loop);
        candidates.put("processor", Payments::processor);
        Report report = new Report("check");
        for (var candidate : Rounds.selected(candidates).entrySet()) {
            Verdict verdict = Payments.check()
                    .progress(line -> System.out.println(candidate.getKey() + " " + line))
                    .run(candidate.getValue());
            report.add("%s %s", candidate.getKey(), verdict);
        }
        report.print();
    }
}
