package io.github.kafkatxn.internal.record;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RecordPartsTest {

    /** Each part costs a request, so an ordinary batch must have only one. A record is written as topic:bytes. */
    @ParameterizedTest
    @CsvSource({
        "a:1 a:5000 a:1 a:7000, 1",
        "a:20000 b:1 a:30000 b:1, 1",
        "a:20000 a:1, 2",
        "a:1 a:20000, 2",
        "a:20000 a:1 a:20000 a:1 a:10000 a:1, 2",
        "a:20000 a:1 a:30000 a:1, 4",
        "a:9001 a:1 a:9002 a:1 a:9003 a:1 a:9004 a:1 a:9005 a:1 a:9006 a:1, 12"
    })
    void onlyATinyRecordNextToTheLargestOneOfItsTopicNeedsAnotherPart(String sizes, int expected) {
        List<ProducerRecord<byte[], byte[]>> records = records(sizes);

        var parts = RecordParts.forFirstAttempt().divide(records);

        assertThat(parts).hasSize(expected);
        assertThat(parts.stream().flatMap(List::stream)).containsExactlyElementsOf(records);
    }

    @ParameterizedTest
    @CsvSource({"none, 2", "lz4, 4"})
    void afterATimeoutACompressedRecordMayBeTooLargeAlthoughALargerOneIsValid(String compression, int expected) {
        var parts = RecordParts.afterTimeout(Map.of("compression.type", compression))
                .divide(records("a:30000 a:1 a:20000 a:1"));

        assertThat(parts).hasSize(expected);
    }

    @ParameterizedTest
    @CsvSource({"a:3000000, 1", "a:1000000 b:1000000 a:1000000, 1", "a:1500000 b:1500000 a:900000 b:900000 a:900000, 2"
    })
    void aPartEndsAsSoonAsItHasTwoMebibytes(String sizes, int expected) {
        List<ProducerRecord<byte[], byte[]>> records = records(sizes);

        var parts = RecordParts.forFirstAttempt().divide(records);

        assertThat(parts).hasSize(expected);
        assertThat(parts.stream().flatMap(List::stream)).containsExactlyElementsOf(records);
    }

    @Test
    void theNumberOfPartsIsLimited() {
        List<ProducerRecord<byte[], byte[]>> manyTopics = IntStream.range(0, 200)
                .mapToObj(i -> new ProducerRecord<byte[], byte[]>("t" + i / 2, new byte[i % 2 == 0 ? 20_000 : 1]))
                .toList();

        assertThat(RecordParts.forFirstAttempt().divide(manyTopics)).hasSize(32);
    }

    @Test
    void afterManyPartsOnlyAMuchLargerRecordNeedsAnotherOne() {
        List<ProducerRecord<byte[], byte[]>> growing = IntStream.range(0, 200)
                .mapToObj(i -> new ProducerRecord<byte[], byte[]>(
                        "a", new byte[i == 198 ? 20_000 : i % 2 == 0 ? 9_000 + i : 1]))
                .toList();

        assertThat(RecordParts.afterTimeout(Map.of()).divide(growing))
                .hasSizeLessThan(72)
                .contains(List.of(growing.get(198)));
        assertThat(RecordParts.forFirstAttempt().divide(growing)).hasSize(32);
    }

    private static List<ProducerRecord<byte[], byte[]>> records(String sizes) {
        return Stream.of(sizes.split(" "))
                .map(each -> new ProducerRecord<byte[], byte[]>(
                        each.substring(0, 1), new byte[Integer.parseInt(each.substring(2))]))
                .toList();
    }
}
