package io.github.kafkatxn.cluster;

import io.github.kafkatxn.cluster.internal.log.PartitionLog;
import io.github.kafkatxn.cluster.internal.metadata.ClusterImage;
import io.github.kafkatxn.cluster.internal.metadata.Controller;
import io.github.kafkatxn.cluster.internal.metadata.PartitionInfo;
import io.github.kafkatxn.cluster.internal.metadata.TopicInfo;
import io.github.kafkatxn.cluster.internal.net.ControllerThread;
import io.github.kafkatxn.cluster.internal.net.LogHandover;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.zip.GZIPOutputStream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/**
 * The topics, records, groups and transactions of a cluster in one file. Groups and transactions are records of
 * internal topics. ACLs and quotas are not saved.
 */
final class ClusterArchive {
    private static final String FILE = "kafka-txn-cluster.data";
    private static final String ID_FILE = "kafka-txn-cluster.id";
    static final int FORMAT = 2;
    private static final int REPLICAS = 3;

    /** The folders that this JVM has locked. Closing a second channel of a lock file would release its lock. */
    private static final Set<Path> LOCKED_FOLDERS = ConcurrentHashMap.newKeySet();

    private final Path file;
    private final ControllerThread controller;
    private final LogHandover logs;
    private @Nullable Path lockedFolder;
    private @Nullable FileChannel lock;
    private boolean loaded;

    ClusterArchive(Path folder, ControllerThread controller, LogHandover logs) {
        this.file = folder.resolve(FILE);
        this.controller = controller;
        this.logs = logs;
        try {
            Files.createDirectories(folder);
        } catch (IOException e) {
            String reason = Files.exists(folder) ? "a file has this name" : "its parent is not a writable folder";
            throw new UncheckedIOException("cannot create the data folder " + folder + ": " + reason, e);
        }
        if (!Files.isWritable(folder)) {
            throw new IllegalArgumentException("the data folder " + folder + " is not writable");
        }
    }

    /**
     * {@return the id of the saved cluster, if the folder has one} With a new id, applications that run across a
     * restart would stop. With the old id and without its records, they would continue at wrong positions.
     */
    static Optional<String> clusterId(Path folder) {
        Path id = folder.resolve(ID_FILE);
        try {
            return Files.exists(id) && Files.exists(folder.resolve(FILE))
                    ? Optional.of(Files.readString(id).strip())
                    : Optional.empty();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + id + ": " + e + ". Delete it to start with a new id", e);
        }
    }

    /** Saves the cluster, unless {@link #load} has failed. All nodes must be stopped. */
    void save() {
        if (!loaded) {
            return;
        }
        Path complete = file.resolveSibling(FILE + ".new");
        ClusterImage image = controller.call(Controller::image);
        try {
            try (DataOutputStream out = new DataOutputStream(new GZIPOutputStream(Files.newOutputStream(complete)))) {
                out.writeInt(FORMAT);
                out.writeLong(controller.call(decide -> decide.takeProducerIds(0)));
                out.writeInt(image.groupConfigs().size());
                for (Map.Entry<String, Map<String, String>> group :
                        image.groupConfigs().entrySet()) {
                    out.writeUTF(group.getKey());
                    write(out, group.getValue());
                }
                out.writeInt(image.topics().size());
                for (TopicInfo topic : image.topics()) {
                    write(out, topic);
                }
            }
            Files.writeString(file.resolveSibling(ID_FILE), image.clusterId());
            Files.move(complete, file, StandardCopyOption.REPLACE_EXISTING);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot save the cluster to " + file + ": " + e, e);
        }
    }

    private void write(DataOutputStream out, TopicInfo topic) throws IOException {
        out.writeUTF(topic.name());
        out.writeUTF(topic.id().toString());
        write(out, topic.configs());
        out.writeInt(topic.partitions().size());
        for (PartitionInfo partition : topic.partitions()) {
            out.writeInt(partition.leaderEpoch());
            PartitionLog log =
                    logs.read(new TopicIdPartition(topic.id(), new TopicPartition(topic.name(), partition.index())));
            out.writeLong(log.startOffset());
            for (RecordBatch batch : log.batches()) {
                ByteBuffer bytes = ByteBuffer.allocate(batch.sizeInBytes());
                ((MutableRecordBatch) batch).writeTo(bytes);
                out.writeInt(bytes.capacity());
                out.write(bytes.array());
            }
            out.writeInt(0);
        }
    }

    private static void write(DataOutputStream out, Map<String, String> configs) throws IOException {
        out.writeInt(configs.size());
        for (Map.Entry<String, String> config : configs.entrySet()) {
            out.writeUTF(config.getKey());
            out.writeUTF(config.getValue());
        }
    }

    /**
     * Locks the folder until {@link #unlock}, and loads the cluster if there is a file. No node may run yet.
     *
     * @param nodes the number of nodes, which may differ from that of the saved cluster
     */
    void load(int nodes) {
        lock();
        if (!Files.exists(file)) {
            loaded = true;
            return;
        }
        ArchiveReader.Contents contents;
        try {
            contents = ArchiveReader.read(file);
        } catch (IOException e) {
            String reason = e instanceof ArchiveReader.DamagedException ? e.getMessage() : e.toString();
            throw new UncheckedIOException(
                    "cannot read " + file + ": " + reason + ". Delete it to start without data", e);
        }
        controller.call(decide -> {
            contents.groupConfigs().forEach(decide::setGroupConfigs);
            return decide.takeProducerIds(contents.producerIds());
        });
        contents.topics().forEach(topic -> restore(topic, nodes));
        loaded = true;
    }

    /** If two clusters shared a folder, the last one to stop would overwrite the records of the other one. */
    private void lock() {
        String inUse = "another cluster uses the data folder " + file.getParent() + ": stop it, or use another folder";
        try {
            Path folder = file.resolveSibling(".").toRealPath();
            if (!LOCKED_FOLDERS.add(folder)) {
                throw new IllegalArgumentException(inUse);
            }
            lockedFolder = folder;
            lock = FileChannel.open(
                    file.resolveSibling(FILE + ".lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            if (lock.tryLock() == null) {
                throw new IllegalArgumentException(inUse);
            }
        } catch (OverlappingFileLockException e) {
            throw new IllegalArgumentException(inUse, e);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot lock the data folder " + file.getParent() + ": " + e, e);
        }
    }

    void unlock() {
        try {
            if (lock != null) {
                lock.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot unlock the data folder " + file.getParent() + ": " + e, e);
        } finally {
            if (lockedFolder != null) {
                LOCKED_FOLDERS.remove(lockedFolder);
            }
        }
    }

    private void restore(ArchiveReader.Topic topic, int nodes) {
        List<PartitionInfo> partitions = new ArrayList<>();
        for (ArchiveReader.Partition saved : topic.partitions()) {
            int index = partitions.size();
            List<Integer> replicas = IntStream.range(0, Math.min(REPLICAS, nodes))
                    .mapToObj(replica -> (index + replica) % nodes)
                    .toList();
            partitions.add(new PartitionInfo(index, replicas, PartitionInfo.NO_LEADER, saved.leaderEpoch()));
            logs.restore(new TopicIdPartition(topic.id(), index, topic.name()), saved.log());
        }
        controller.call(decide -> {
            decide.restoreTopic(new TopicInfo(topic.name(), topic.id(), partitions, topic.configs()));
            return true;
        });
    }
}
