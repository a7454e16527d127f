package io.github.kafkatxn.check.payments;

import io.github.kafkatxn.check.Application;
import io.github.kafkatxn.check.Verdict;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Checks the applications that the arguments name. Exits with 1 unless just those with a mistake are accused. */
public final class CheckPayments {
    private record Subject(String title, Application application, Verdict.Kind expected) {}

    private CheckPayments() {}

    public static void main(String[] args) throws InterruptedException {
        Map<String, Subject> subjects = new LinkedHashMap<>();
        subjects.put("loop", new Subject("TransactionalLoop", Payments::loop, Verdict.Kind.PASSED));
        subjects.put("processor", new Subject("ExactlyOnceProcessor", Payments::processor, Verdict.Kind.PASSED));
        for (Mistake mistake : Mistake.values()) {
            var expected = mistake == Mistake.NONE ? Verdict.Kind.PASSED : Verdict.Kind.NOT_EXACTLY_ONCE;
            subjects.put(
                    mistake.name(),
                    new Subject("a plain loop with the mistake " + mistake, new PlainLoop(mistake), expected));
        }
        List<String> names = args.length == 0 ? List.of("NO_REWIND", "loop") : List.of(args);
        if (!subjects.keySet().containsAll(names)) {
            System.err.println("Each argument must be one of " + subjects.keySet());
            System.exit(2);
        }
        for (String name : names) {
            Subject subject = Objects.requireNonNull(subjects.get(name));
            System.out.println("Checking " + subject.title());
            Verdict verdict = Payments.check().run(subject.application());
            System.out.println("\n" + verdict + "\n");
            if (verdict.kind() != subject.expected()) {
                System.exit(1);
            }
        }
    }
}
