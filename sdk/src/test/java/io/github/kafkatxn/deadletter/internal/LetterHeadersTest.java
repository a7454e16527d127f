package io.github.kafkatxn.deadletter.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LetterHeadersTest {
    private static final String FULL = "topic=in partition=1 offset=7 timestamp=-1 group=g attempts=3 exception=E";

    @Test
    void theLastSetCounts() {
        Headers headers = letter(FULL + " topic=other partition=2 offset=8 timestamp=5 group=h attempts=1");

        assertThat(LetterHeaders.deadLetterOrigin(headers).value()).isEqualTo(new Origin("other", 2, 8, 5, "h"));
        assertThat(LetterHeaders.deadLetterField(headers, "exception")).isNull();
    }

    @ParameterizedTest
    @CsvSource({
        "topic=other partition=2, offset is missing",
        "topic=other partition=2 offset=8 timestamp=5 group=pay, group may be cut short",
        "topic=a/b, topic is not the name of a topic",
        "topic, topic is missing",
        "partition=2147483648, partition is out of range",
        "offset=-1, offset is out of range",
        "offset=99999999999999999999, offset is not a number",
        "timestamp=today, timestamp is not a number",
        "timestamp=-99999999999999999999, timestamp is not a number",
        "group=, group is missing"
    })
    void absurdOrIncompleteHeadersHaveAReason(String last, String reason) {
        Parsed<Origin> parsed = LetterHeaders.deadLetterOrigin(letter(FULL + " " + last));

        assertThat(parsed.value()).isNull();
        assertThat(parsed.problem()).startsWith("the header kafkatxn.dead-letter." + reason);
    }

    @Test
    void aRetryHasOneSetAfterTheOriginalHeaders() {
        Origin origin = new Origin("in", 1, 7, -1, "grüße/eu");
        Headers first = LetterHeaders.forRetry(
                letter(FULL.replace("group=g", "group=grüße/eu")).add("trace", null), origin, 10);

        Headers second = LetterHeaders.forRetry(first, origin, 20);

        assertThat(second).hasSize(7);
        assertThat(LetterHeaders.retryOrigin(second).value()).isEqualTo(origin);
        assertThat(LetterHeaders.due(second).value()).isEqualTo(20);
        assertThat(LetterHeaders.original(second, origin.group()))
                .extracting(Header::key)
                .containsExactly("trace");
        assertThat(LetterHeaders.due(letter(FULL)).problem()).isEqualTo("the header kafkatxn.retry.due is missing");
    }

    @Test
    void onlyTheSetsOfTheGroupAreRemoved() {
        Headers ofOthers = LetterHeaders.forRetry(letter("due=5 " + FULL), new Origin("in", 1, 7, -1, "h"), 10)
                .add("trace", null);
        Headers retry = LetterHeaders.forRetry(ofOthers, new Origin("dead", 0, 3, 5, "tickets"), 20);
        letter(FULL.replace("group=g", "group=tickets")).forEach(retry::add);

        assertThat(ofOthers).hasSize(7 + 6 + 1);
        assertThat(LetterHeaders.original(retry, "tickets")).containsExactlyElementsOf(ofOthers);
    }

    @Test
    void aSmallerLetterKeepsTheReasonOfAnotherGroup() {
        Headers letter = letter(FULL + " " + FULL + " message=own");

        assertThat(LetterHeaders.withoutReason(letter))
                .containsExactlyElementsOf(letter(FULL + " " + FULL.replace(" exception=E", "")));
        assertThat(LetterHeaders.isDeadLetter(letter)).isTrue();
        assertThat(LetterHeaders.isDeadLetter(LetterHeaders.forRetry(letter, new Origin("in", 1, 7, -1, "h"), 10)))
                .isFalse();
    }

    @Test
    void theSampleOfABlamedRetryIsReadAndWritten() throws IOException {
        Headers sample = new RecordHeaders();
        try (InputStream file = getClass().getResourceAsStream("/samples/retry-headers-own-failure.txt")) {
            new String(file.readAllBytes(), UTF_8)
                    .lines()
                    .skip(1)
                    .map(line -> line.split("=", 2))
                    .forEach(header -> sample.add(header[0], header[1].getBytes(UTF_8)));
        }
        Origin origin = new Origin("orders", 1, 7, 1_700_000_000_000L, "shop");
        long due = 1_700_000_060_000L;

        assertThat(LetterHeaders.retryOrigin(sample).value()).isEqualTo(origin);
        assertThat(LetterHeaders.due(sample).value()).isEqualTo(due);
        assertThat(LetterHeaders.ownFailure(sample)).isEqualTo("java.lang.ArithmeticException");
        assertThat(LetterHeaders.withOwnFailure(
                        LetterHeaders.forRetry(new RecordHeaders(), origin, due), new ArithmeticException()))
                .containsExactlyElementsOf(sample);
    }

    private static Headers letter(String fields) {
        Headers headers = new RecordHeaders();
        for (String field : fields.split(" ", -1)) {
            String[] parts = field.split("=", 2);
            headers.add(LetterHeaders.DEAD_LETTER + parts[0], parts.length == 1 ? null : parts[1].getBytes(UTF_8));
        }
        return headers;
    }
}
