package io.github.kafkatxn.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.sun.management.ThreadMXBean;
import io.github.kafkatxn.internal.stored.RecordCodec;
import io.github.kafkatxn.internal.stored.StoredOutputs;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Damages each format of the {@link Sample} at random. A reader must name the damaged part, and must not trust a
 * length. Without a checksum, damage can result in other valid data; the reader must then return exactly that data.
 * {@code -Ddamage.seed} repeats a run.
 */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@SuppressWarnings("NullAway")
class DamagedDataTest {
    private static final long SEED = Long.getLong("damage.seed", new Random().nextLong());
    private static final int[] LENGTHS = {Integer.MIN_VALUE, -2, -1, 0, 1, 1 << 26, Integer.MAX_VALUE};
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    /** Enough for an exception with its stack trace. */
    private static final long EXTRA_BYTES = 64 << 10;

    private final Random random = new Random(SEED);

    private interface Reader {
        void read(byte[] bytes) throws IOException;
    }

    @Test
    void outboxRows() throws IOException {
        for (Map<String, Object> row : Sample.rows("outbox")) {
            check(
                    (byte[]) row.get("content"),
                    500,
                    "row with id 7 of outbox: the [a-z ]+ at byte \\d+",
                    bytes -> assertThat(RecordCodec.encode(RecordCodec.decode(bytes, "outbox", 7)))
                            .isEqualTo(bytes));
        }
    }

    @Test
    void storedOutputs() throws IOException {
        TopicPartition orders = new TopicPartition("orders", 0);
        for (Map<String, Object> row : Sample.rows("outputs")) {
            long last = (long) row.get("next_offset") - 1;
            check(
                    (byte[]) row.get("content"),
                    2_000,
                    "group shop for orders-0 .*: the [a-z -]+ at byte \\d+",
                    bytes -> {
                        var outputs = StoredOutputs.decode(bytes, "shop", orders, last, 5);
                        assertThat(StoredOutputs.encode(outputs)).isEqualTo(bytes);
                        assertThat(outputs.get(outputs.size() - 1).offset()).isBetween(last, 4L);
                    });
        }
    }

    @Test
    void positionRecord() throws IOException {
        String id = (String) Sample.rows("relay").get(0).get("batch_id");
        check(Utils.utf8(id), 1_000, "position record at offset 2 of outbox-0: its value", bytes -> {
            new OutboxBatch(id, "2,3", 0).requireReadable(new ConsumerRecord<>("outbox", 0, 2, new byte[0], bytes));
            assertThat(Utils.utf8(UUID.fromString(Utils.utf8(bytes)).toString()))
                    .isEqualTo(bytes);
        });
    }

    @Test
    void rowsOfTheStoredBatch() throws IOException {
        Map<String, Object> row = Sample.rows("relay").get(0);
        check(
                Utils.utf8((String) row.get("batch_rows")),
                1_000,
                "relay: the column batch_rows",
                bytes -> assertThat(OutboxBatch.stored("relay", (String) row.get("batch_id"), Utils.utf8(bytes), 0)
                                .rows())
                        .matches("-?\\d+(,-?\\d+)*"));
    }

    /** The archive has a checksum, so a cluster never starts with changed content. */
    @Test
    void archive(@TempDir Path folder) throws IOException {
        byte[] content = inflate(Sample.file(Sample.ARCHIVE));
        check(Sample.file(Sample.ARCHIVE), 200, Sample.ARCHIVE + ": the compressed data is damaged", bytes -> {
            Sample.startCluster(folder, bytes).close();
            assertThat(inflate(bytes)).isEqualTo(content);
        });
    }

    @Test
    void archiveWithACorrectChecksum(@TempDir Path folder) throws IOException {
        check(
                inflate(Sample.file(Sample.ARCHIVE)),
                200,
                Sample.ARCHIVE + "(?s)(: the .+ is damaged| is from another version)",
                bytes -> Sample.startCluster(folder, deflate(bytes)).close());
    }

    private void check(byte[] intact, int rounds, String message, Reader reader) throws IOException {
        System.out.println("-Ddamage.seed=" + SEED);
        reader.read(intact);
        long limit = 2 * attempt(reader, intact).allocated() + EXTRA_BYTES;
        int rejected = 0;
        for (int round = 0; round < rounds; round++) {
            byte[] damaged = damage(intact);
            Outcome outcome = attempt(reader, damaged);
            String description = "round " + round + " of -Ddamage.seed=" + SEED;
            if (outcome.failure() != null) {
                rejected++;
                assertThat(outcome.failure().toString()).as(description).containsPattern(message);
            }
            if (outcome.allocated() > limit) {
                // The first run of a branch also loads its classes.
                assertThat(attempt(reader, damaged).allocated()).as(description).isLessThanOrEqualTo(limit);
            }
        }
        assertThat(rejected).isGreaterThan(rounds / 4);
    }

    private record Outcome(Throwable failure, long allocated) {}

    private static Outcome attempt(Reader reader, byte[] bytes) {
        long before = THREADS.getCurrentThreadAllocatedBytes();
        Throwable failure = catchThrowable(() -> reader.read(bytes));
        return new Outcome(failure, THREADS.getCurrentThreadAllocatedBytes() - before);
    }

    /** Truncates the bytes, flips a bit, writes an extreme length, inserts noise, or removes a byte. */
    private byte[] damage(byte[] intact) {
        int at = random.nextInt(intact.length);
        return switch (random.nextInt(5)) {
            case 0 -> Arrays.copyOf(intact, at);
            case 1 -> replace(intact, at, 1, new byte[] {(byte) (intact[at] ^ (1 << random.nextInt(8)))});
            case 2 ->
                replace(
                        intact,
                        at,
                        4,
                        ByteBuffer.allocate(4)
                                .putInt(LENGTHS[random.nextInt(LENGTHS.length)])
                                .array());
            case 3 -> {
                byte[] noise = new byte[random.nextInt(1, 16)];
                random.nextBytes(noise);
                yield replace(intact, at + 1, 0, noise);
            }
            default -> replace(intact, at, 1, new byte[0]);
        };
    }

    private static byte[] replace(byte[] intact, int at, int count, byte[] replacement) {
        int rest = Math.max(0, intact.length - at - count);
        return ByteBuffer.allocate(at + replacement.length + rest)
                .put(intact, 0, at)
                .put(replacement)
                .put(intact, intact.length - rest, rest)
                .array();
    }

    private static byte[] inflate(byte[] compressed) throws IOException {
        try (var in = new GZIPInputStream(new ByteArrayInputStream(compressed))) {
            return in.readAllBytes();
        }
    }

    private static byte[] deflate(byte[] content) throws IOException {
        var compressed = new ByteArrayOutputStream();
        try (var out = new GZIPOutputStream(compressed)) {
            out.write(content);
        }
        return compressed.toByteArray();
    }
}
