package io.github.kafkatxn.cli;

import static io.github.kafkatxn.cli.GroupCommand.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.github.kafkatxn.deadletter.DeadLetters;
import io.github.kafkatxn.deadletter.LetterFilter;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The flags that select letters. A letter must match all of them. */
final class Selection {
    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it.
    private CommandSpec spec;

    @Option(
            names = "--id",
            paramLabel = "ID",
            split = ",",
            order = 20,
            description = "Only the dead letters with these ids.")
    private @Nullable List<String> ids;

    @Option(
            names = "--input-topic",
            paramLabel = "TOPIC",
            order = 21,
            description = "Only the dead letters of this input topic.")
    @Nullable
    String inputTopic;

    @Option(
            names = "--exception",
            paramLabel = "CLASS",
            order = 22,
            description = "Only the dead letters with this exception, by its simple or full name. A simple name selects"
                    + " each class with that name. It is ambiguous if the selected dead letters have several such classes,"
                    + " and replay and discard then refuse it, also in a dry run.")
    private @Nullable String exception;

    @Option(
            names = "--since",
            paramLabel = "TIME",
            converter = TypedTime.Converter.class,
            order = 23,
            description = {
                "Only the dead letters written at this time or later. A time can be:",
                "- 2030-01-31T12:00:00Z or \"2030-01-31 13:00 +0100\". The zone can also be UTC, GMT+1, CET or"
                        + " Europe/Paris.",
                "- A date such as 2030-01-31Z, for the start of that day in that zone.",
                "- Epoch milliseconds, such as 1798699938474.",
                "- An age such as 90s, 30m, 30min, 1h, 2d04h or 1w.",
                "Without a zone, the tool reads 2030-01-31 or 2030-01-31T12:00 as UTC. That is ambiguous, because you"
                        + " may mean local time, so replay and discard refuse it, also in a dry run. The tool says on"
                        + " standard error how it has read a time."
            })
    private @Nullable Instant since;

    @Option(
            names = "--before",
            paramLabel = "TIME",
            converter = TypedTime.Converter.class,
            order = 24,
            description = "Only the dead letters written before this time, which has the forms of --since.")
    private @Nullable Instant before;

    @Option(names = "--key", paramLabel = "TEXT", order = 25, description = "Only the dead letters with this key.")
    private @Nullable String key;

    @Option(
            names = "--key-hex",
            paramLabel = "HEX",
            order = 26,
            description = "Only the dead letters with this binary key.")
    private @Nullable String keyHex;

    /** Whether {@link #exception} selects only the class with exactly this name. */
    private boolean exact;

    boolean isEmpty() {
        return Stream.of(ids, inputTopic, exception, since, before, key, keyHex).allMatch(Objects::isNull);
    }

    void check() {
        require(key == null || keyHex == null, "Give either --key or --key-hex");
        require(
                key == null || key.indexOf('\ufffd') < 0,
                "--key has a character that the locale of this terminal does not have. Use --key-hex");
        require(
                keyHex == null || keyHex.matches("(0x)?(\\p{XDigit}{2})++"),
                "--key-hex " + keyHex + " must be pairs of hex digits, such as 0x00ff");
        if (since != null && before != null) {
            require(since.isBefore(before), "--since " + since + " must be earlier than --before " + before);
        }
        if (ids != null) {
            ids.forEach(Selection::checkId);
        }
    }

    /** A wrong guess would change other letters, and a change cannot be undone. */
    void requireClearTimes() {
        requireClear("--since", since);
        requireClear("--before", before);
    }

    private void requireClear(String flag, @Nullable Instant value) {
        TypedTime time = typed(flag, value);
        if (time != null && time.doubt() != null) {
            throw new Failure(
                    Exit.USAGE, flag + " " + time.text() + " is ambiguous, so nothing was changed. " + time.doubt());
        }
    }

    /** Says how the tool has read each time that it would print differently. */
    void explainTimes(Terminal terminal) {
        explain(terminal, "--since", since);
        explain(terminal, "--before", before);
    }

    private void explain(Terminal terminal, String flag, @Nullable Instant value) {
        TypedTime time = typed(flag, value);
        if (time != null && !time.text().equals(time.instant().toString())) {
            terminal.note("note: " + flag + " " + time.text() + " is read as " + time.instant()
                    + (time.doubt() == null ? "" : ". " + time.doubt()));
        }
    }

    /** Keeps the value of the flag, because an age would give a later time now. */
    private @Nullable TypedTime typed(String flag, @Nullable Instant value) {
        if (value == null) {
            return null;
        }
        String text = spec.findOption(flag).originalStringValues().getFirst().strip();
        return new TypedTime(text, value, TypedTime.parse(text, value).doubt());
    }

    /** Replaces a simple name by the one class that it selects, so that a change cannot reach another class. */
    void resolveException(DeadLetters letters, Terminal terminal) {
        if (exception == null || exception.contains(".")) {
            return;
        }
        Set<String> classes = letters.count(filter(terminal)).byException().keySet();
        if (!classes.isEmpty() && !classes.contains(exception)) {
            require(
                    classes.size() == 1,
                    "--exception " + exception + " is ambiguous, so nothing was changed. Write one of "
                            + String.join(", ", classes));
            String full = classes.iterator().next();
            terminal.note("note: --exception " + exception + " is read as " + full);
            exception = full;
        }
        exact = true;
    }

    private boolean selects(String className) {
        String simple = Formats.simpleName(className);
        return className.equals(exception)
                || (!exact && (simple.equals(exception) || simple.endsWith("$" + exception)));
    }

    static void checkId(String id) {
        try {
            LetterFilter.of(List.of(id));
        } catch (IllegalArgumentException _) {
            throw new Failure(
                    Exit.USAGE, "'" + id + "' is not the id of a dead letter. \"letters list\" shows the ids");
        }
    }

    /** {@return the filter, which also shows the progress} */
    LetterFilter filter(Terminal terminal) {
        return filter(terminal, () -> {});
    }

    /** @param eachLetter runs for each letter that the filter examines */
    LetterFilter filter(Terminal terminal, Runnable eachLetter) {
        AtomicLong examined = new AtomicLong();
        LetterFilter filter = (ids == null ? LetterFilter.all() : LetterFilter.of(ids)).matching(_ -> {
            eachLetter.run();
            terminal.progress("dead letters read", examined.incrementAndGet());
            return true;
        });
        filter = inputTopic == null ? filter : filter.inputTopic(inputTopic);
        filter = exception == null ? filter : filter.matching(letter -> selects(letter.exception()));
        filter = since == null ? filter : filter.since(since);
        filter = before == null ? filter : filter.before(before);
        byte[] wanted = keyBytes();
        return wanted == null
                ? filter
                : filter.matching(letter -> Arrays.equals(letter.record().key(), wanted));
    }

    private byte @Nullable [] keyBytes() {
        if (keyHex != null) {
            return HexFormat.of().parseHex(keyHex.replaceFirst("^0x", ""));
        }
        return key == null ? null : key.getBytes(UTF_8);
    }
}
