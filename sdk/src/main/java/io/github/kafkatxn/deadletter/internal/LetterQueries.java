package io.github.kafkatxn.deadletter.internal;

import io.github.kafkatxn.deadletter.Letter;
import io.github.kafkatxn.deadletter.LetterFilter;
import io.github.kafkatxn.deadletter.internal.LetterState.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The calls of {@code DeadLetters} that do not fence other calls. */
public final class LetterQueries {
    private static final int PAGE_BYTES = 8 << 20;

    private LetterQueries() {}

    public record Totals(long all, Map<String, Long> byException, Map<String, Long> byInputTopic) {}

    /** One page, and the id of the first letter of the next one. */
    public record Letters(List<Letter> page, @Nullable String next) {}

    public static void prepare(LetterSettings settings) {
        try (LetterClients clients = new LetterClients(settings)) {
            new StateTopic(settings, clients, LetterTopic.read(settings, clients), new ProblemList(settings))
                    .load(true);
        }
    }

    /** The visitor returns whether it wants the next letter */
    public static LetterAnswer<Totals> visit(LetterSettings settings, LetterFilter filter, Predicate<Letter> visitor) {
        Tally exceptions = new Tally();
        Tally inputTopics = new Tally();
        LetterAnswer<LetterScan.Reader> found = scan(settings, filter, null, (_, letter, _) -> {
            exceptions.add(letter.exception());
            inputTopics.add(letter.inputTopic());
            return visitor.test(letter);
        });
        return found.with(new Totals(exceptions.total(), exceptions.largestFirst(), inputTopics.largestFirst()));
    }

    /**
     * Also visits the letters that were replayed or discarded. The visitor returns whether it wants the next letter.
     */
    public static LetterAnswer<?> visitAll(
            LetterSettings settings, LetterFilter filter, BiPredicate<Letter, Status> visitor) {
        LetterScan.HistoryReader reader = visitor::test;
        return scan(settings, filter, null, reader);
    }

    public static LetterAnswer<Letters> list(
            LetterSettings settings, LetterFilter filter, @Nullable LetterId from, int limit) {
        PageReader page = new PageReader(limit);
        return scan(settings, filter, from, page).with(new Letters(page.letters, page.next));
    }

    private static <R extends LetterScan.Reader> LetterAnswer<R> scan(
            LetterSettings settings, LetterFilter filter, @Nullable LetterId from, R reader) {
        try (LetterClients clients = new LetterClients(settings)) {
            ProblemList problems = new ProblemList(settings);
            LetterHints hints = new LetterHints(settings, clients);
            LetterTopic letters = LetterTopic.read(settings, clients);
            LetterScan scan = new LetterScan(settings, letters, filter, from);
            StateTopic topic = new StateTopic(settings, clients, letters, problems);
            topic.load(false);
            scan.run(clients, topic.state, problems, hints, reader);
            topic.requireSameTopics();
            return new LetterAnswer<>(reader, problems.result(), hints.result());
        }
    }

    /** Fills a page, and finds the first letter of the next one. */
    private static final class PageReader implements LetterScan.Reader {
        final List<Letter> letters = new ArrayList<>();

        @Nullable
        String next;

        private final int limit;
        private long bytes;

        PageReader(int limit) {
            this.limit = limit;
        }

        @Override
        public boolean letter(LetterId id, Letter letter, Origin origin) {
            if (isFull()) {
                next = letter.id();
                return false;
            }
            letters.add(letter);
            bytes += LetterScan.size(letter.record());
            return true;
        }

        private boolean isFull() {
            return letters.size() == limit || bytes >= PAGE_BYTES;
        }
    }
}
