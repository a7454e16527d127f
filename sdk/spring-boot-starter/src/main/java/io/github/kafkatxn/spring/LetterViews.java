package io.github.kafkatxn.spring;

import static io.github.kafkatxn.spring.ShowValues.MASK;

import io.github.kafkatxn.deadletter.DeadLetters.Counts;
import io.github.kafkatxn.deadletter.DeadLetters.Page;
import io.github.kafkatxn.deadletter.Letter;
import io.github.kafkatxn.deadletter.LetterHint;
import io.github.kafkatxn.deadletter.LetterProblems;
import io.github.kafkatxn.internal.record.RecordText;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The JSON of dead letters. Keys, values, headers and messages can contain the data of customers. */
final class LetterViews {
    private static final RecordText HIDDEN = new RecordText(MASK, "hidden");

    private final boolean showValues;

    LetterViews(boolean showValues) {
        this.showValues = showValues;
    }

    record Header(String name, @Nullable String value, String valueEncoding) {}

    /** The headers are null if they are hidden. */
    record Detailed(
            String id,
            String inputTopic,
            int inputPartition,
            long inputOffset,
            Instant failedAt,
            int attempts,
            String exception,
            String message,
            @Nullable String key,
            @Nullable String value,
            String keyEncoding,
            String valueEncoding,
            @Nullable List<Header> headers) {}

    record Listing(
            List<Detailed> letters,
            @Nullable String next,
            LetterProblems problems,
            List<LetterHint> hints,
            Map<String, String> ignored) {}

    /** The fields of {@link Counts}, and the ignored parameters. */
    record Count(
            long total,
            Map<String, Long> byException,
            LetterProblems problems,
            Map<String, Long> byInputTopic,
            List<LetterHint> hints,
            Map<String, String> ignored) {}

    /** The result of a replay or a discard. Scripts may read {@code ignored}, which is always empty. */
    record Change(
            long count, LetterProblems problems, List<LetterHint> hints, boolean dryRun, Map<String, String> ignored) {}

    /**
     * {@return the answer with the field {@code ignored}} An array has no fields, so each of its letters gets it.
     *
     * @param ignored the reason for each parameter that had no effect
     */
    static Object withIgnored(Object answer, Map<String, String> ignored) {
        return switch (answer) {
            case Listing page -> new Listing(page.letters(), page.next(), page.problems(), page.hints(), ignored);
            case Counts counts ->
                new Count(
                        counts.total(),
                        counts.byException(),
                        counts.problems(),
                        counts.byInputTopic(),
                        counts.hints(),
                        ignored);
            case List<?> letters ->
                letters.stream().map(letter -> withIgnored(letter, ignored)).toList();
            case Map<?, ?> fields
            when !ignored.isEmpty() -> {
                Map<Object, @Nullable Object> all = new LinkedHashMap<>(fields);
                all.put("ignored", ignored);
                yield all;
            }
            default -> answer;
        };
    }

    /** The partition and the offset are those in the dead-letter topic. Only binary content has an encoding. */
    Map<String, @Nullable Object> brief(Letter letter) {
        RecordText key = content(letter.record().key());
        RecordText value = content(letter.record().value());
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        fields.put("partition", letter.record().partition());
        fields.put("offset", letter.record().offset());
        fields.put("key", key.text());
        fields.put("value", value.text());
        fields.put("reason", message(letter));
        if (key.isBinary()) {
            fields.put("keyEncoding", key.encoding());
        }
        if (value.isBinary()) {
            fields.put("valueEncoding", value.encoding());
        }
        return fields;
    }

    Listing listing(Page page) {
        return new Listing(
                page.letters().stream().map(this::detailed).toList(),
                page.next(),
                page.problems(),
                page.hints(),
                Map.of());
    }

    private Detailed detailed(Letter letter) {
        RecordText key = content(letter.record().key());
        RecordText value = content(letter.record().value());
        return new Detailed(
                letter.id(),
                letter.inputTopic(),
                letter.inputPartition(),
                letter.inputOffset(),
                letter.failedAt(),
                letter.attempts(),
                letter.exception(),
                message(letter),
                key.text(),
                value.text(),
                key.encoding(),
                value.encoding(),
                showValues ? headers(letter) : null);
    }

    private static List<Header> headers(Letter letter) {
        return Stream.of(letter.record().headers().toArray())
                .map(header -> {
                    RecordText value = RecordText.of(header.value());
                    return new Header(header.key(), value.text(), value.encoding());
                })
                .toList();
    }

    private RecordText content(byte @Nullable [] bytes) {
        return showValues ? RecordText.of(bytes) : HIDDEN;
    }

    private String message(Letter letter) {
        return showValues ? letter.message() : MASK;
    }
}
