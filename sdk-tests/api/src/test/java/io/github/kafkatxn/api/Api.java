package io.github.kafkatxn.api;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * The subjects of an API, such as types or meters, and the facts about each subject that programs rely on. A file has
 * one line for each subject, followed by one indented line for each fact.
 *
 * <p>A version must keep each released subject and fact, and can add others. The opposite applies to a duty, which is a
 * fact that demands code from the user: a released subject must not get a new one.
 */
final class Api {
    private static final String DUTY = "users must ";
    private static final String INDENT = "  ";
    private static final Pattern INTERNAL_TYPE = Pattern.compile("\\binternal\\.");

    private final Map<String, Set<String>> subjects = new TreeMap<>();

    void add(String subject, String... facts) {
        subjects.computeIfAbsent(subject, absent -> new TreeSet<>()).addAll(List.of(facts));
    }

    void addDuty(String subject, String duty) {
        add(subject, DUTY + duty);
    }

    static boolean isDuty(String fact) {
        return fact.startsWith(DUTY);
    }

    Api shownIn(Manual manual) {
        return manual.shownPartOf(subjects);
    }

    void assertKeepsReleased(String name) throws IOException {
        assertKeepsReleased(name, this);
    }

    /**
     * Compares this API with {@code released/NAME.txt}, which is from the last release. If nothing breaks, writes the
     * part that the next version must keep to {@code target/released/NAME.txt}.
     */
    void assertKeepsReleased(String name, Api shown) throws IOException {
        Path released = Path.of("released", name + ".txt");
        Path next = Path.of("target").resolve(released);
        Files.deleteIfExists(next);
        Api promised = read(released);
        List<String> breaks = breaksOf(promised);
        if (!breaks.isEmpty()) {
            throw new AssertionError("This version breaks programs that rely on " + released
                    + ". If users gain by that, delete these lines there, and write the step into CHANGELOG.md.\n"
                    + String.join("\n", breaks));
        }
        Files.createDirectories(next.getParent());
        nextPromise(promised, shown).write(next);
    }

    /**
     * {@return the shown part of this API, and each released name that it still has} A program that follows an older
     * manual uses names that today's pages leave to the Javadoc.
     */
    Api nextPromise(Api released, Api shown) {
        Api next = new Api();
        for (Api part : List.of(released, shown)) {
            part.subjects.forEach((subject, facts) -> {
                Set<String> present = subjects.getOrDefault(subject, Set.of());
                next.add(subject, facts.stream().filter(present::contains).toArray(String[]::new));
            });
        }
        return next;
    }

    List<String> breaksOf(Api released) {
        List<String> breaks = new ArrayList<>();
        released.subjects.forEach((subject, before) -> {
            Set<String> now = subjects.get(subject);
            if (now == null) {
                breaks.add(subject + " is missing");
                return;
            }
            before.stream()
                    .filter(fact -> !isDuty(fact) && !now.contains(fact))
                    .forEach(fact -> breaks.add(subject + " has lost: " + fact));
            now.stream()
                    .filter(fact -> isDuty(fact) && !before.contains(fact))
                    .forEach(fact -> breaks.add(subject + " has a new duty: " + fact));
        });
        return breaks;
    }

    /** {@return the facts that name a type of an internal package, each after its subject} */
    List<String> usesOfInternalTypes() {
        return subjects.entrySet().stream()
                .flatMap(subject -> subject.getValue().stream()
                        .filter(INTERNAL_TYPE.asPredicate())
                        .map(fact -> subject.getKey() + ": " + fact))
                .toList();
    }

    static Api read(Path file) throws IOException {
        Api api = new Api();
        String subject = "";
        for (String line : Files.readAllLines(file)) {
            if (line.startsWith(INDENT)) {
                api.add(subject, line.strip());
            } else if (!line.isEmpty()) {
                subject = line;
                api.add(subject);
            }
        }
        return api;
    }

    void write(Path file) throws IOException {
        StringBuilder text = new StringBuilder();
        subjects.forEach((subject, facts) -> {
            text.append(subject).append('\n');
            facts.forEach(fact -> text.append(INDENT).append(fact).append('\n'));
        });
        Files.writeString(file, text);
    }
}
