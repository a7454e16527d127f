package io.github.kafkatxn.cluster;

import io.github.kafkatxn.cluster.internal.log.PartitionLog;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;

/** Reads and checks the whole file of a {@link ClusterArchive}. Every later version must read the format 2. */
final class ArchiveReader {
    record Contents(int producerIds, Map<String, Map<String, String>> groupConfigs, List<Topic> topics) {}

    record Topic(String name, Uuid id, Map<String, String> configs, List<Partition> partitions) {}

    record Partition(int leaderEpoch, PartitionLog log) {}

    /** The message names the damaged part. */
    static final class DamagedException extends IOException {
        private static final long serialVersionUID = 1L;

        DamagedException(String part, Exception cause) {
            super(
                    part + " is damaged (" + (cause instanceof EOFException ? "it ends too early" : cause.getMessage())
                            + ")",
                    cause);
        }
    }

    private interface Part<T> {
        T read() throws IOException;
    }

    private final DataInputStream in;

    private ArchiveReader(DataInputStream in) {
        this.in = in;
    }

    static Contents read(Path file) throws IOException {
        verifyChecksum(file);
        try (InputStream compressed = Files.newInputStream(file);
                var in = new DataInputStream(new GZIPInputStream(compressed))) {
            int format = part("the header", in::readInt);
            if (format != ClusterArchive.FORMAT) {
                throw new IllegalArgumentException(file + " is from another version (format " + format
                        + "): use that version, or delete the file");
            }
            ArchiveReader reader = new ArchiveReader(in);
            return new Contents(
                    part("the header", () -> Math.toIntExact(atLeast(0, "next producer id", in.readLong()))),
                    part("the list of groups", reader::groups),
                    part("the list of topics", reader::topics));
        }
    }

    /** The checksum follows the content, and gzip verifies it only after the last byte. */
    private static void verifyChecksum(Path file) throws IOException {
        try (InputStream compressed = Files.newInputStream(file);
                InputStream content = new GZIPInputStream(compressed)) {
            content.transferTo(OutputStream.nullOutputStream());
        } catch (ZipException | EOFException e) {
            throw new DamagedException("the compressed data", e);
        }
    }

    private Map<String, Map<String, String>> groups() throws IOException {
        Map<String, Map<String, String>> groups = new HashMap<>();
        for (int left = count("groups"); left > 0; left--) {
            groups.put(in.readUTF(), configs());
        }
        return groups;
    }

    private List<Topic> topics() throws IOException {
        List<Topic> topics = new ArrayList<>();
        for (int left = count("topics"); left > 0; left--) {
            String name = in.readUTF();
            topics.add(part("the topic " + name, () -> topic(name)));
        }
        if (in.read() >= 0) {
            throw new IOException("data follows the last topic");
        }
        return topics;
    }

    private Topic topic(String name) throws IOException {
        Uuid id = Uuid.fromString(in.readUTF());
        Map<String, String> configs = configs();
        List<Partition> partitions = new ArrayList<>();
        for (long left = atLeast(1, "number of partitions", in.readInt()); left > 0; left--) {
            partitions.add(part("the partition " + name + "-" + partitions.size(), this::partition));
        }
        return new Topic(name, id, configs, partitions);
    }

    private Partition partition() throws IOException {
        int leaderEpoch = (int) atLeast(RecordBatch.NO_PARTITION_LEADER_EPOCH, "leader epoch", in.readInt());
        long startOffset = atLeast(0, "start offset", in.readLong());
        ByteArrayOutputStream batches = new ByteArrayOutputStream();
        for (int size = count("bytes of a batch"); size > 0; size = count("bytes of a batch")) {
            batches.writeBytes(batch(size));
        }
        MemoryRecords records = MemoryRecords.readableRecords(ByteBuffer.wrap(batches.toByteArray()));
        return new Partition(leaderEpoch, PartitionLog.of(records, startOffset));
    }

    private byte[] batch(int size) throws IOException {
        // readNBytes allocates memory only for the bytes that exist.
        byte[] bytes = in.readNBytes(size);
        RecordBatch batch =
                MemoryRecords.readableRecords(ByteBuffer.wrap(bytes)).firstBatch();
        if (batch == null || batch.sizeInBytes() != size) {
            throw new IOException("a batch does not have its size of " + size + " bytes");
        }
        batch.ensureValid();
        return bytes;
    }

    private Map<String, String> configs() throws IOException {
        Map<String, String> configs = new HashMap<>();
        for (int left = count("settings"); left > 0; left--) {
            configs.put(in.readUTF(), in.readUTF());
        }
        return configs;
    }

    private int count(String things) throws IOException {
        return (int) atLeast(0, "number of " + things, in.readInt());
    }

    private static long atLeast(long min, String field, long value) throws IOException {
        if (value < min) {
            throw new IOException("the " + field + " is " + value);
        }
        return value;
    }

    /** Names the innermost part that fails. Kafka's classes reject invalid bytes with various unchecked exceptions. */
    private static <T> T part(String name, Part<T> part) throws DamagedException {
        try {
            return part.read();
        } catch (DamagedException e) {
            throw e;
        } catch (IOException | RuntimeException e) {
            throw new DamagedException(name, e);
        }
    }
}
