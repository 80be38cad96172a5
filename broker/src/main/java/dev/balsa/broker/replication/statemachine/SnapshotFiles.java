package dev.balsa.broker.replication.statemachine;

import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.FileIo;
import dev.balsa.raft.RaftGroupId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One snapshot file per Raft group, outside the state database. Retention deletes only entries that the file covers, so
 * the file and the log are always enough to rebuild the database.
 *
 * <p>Layout, big-endian: CRC32C of the rest (4 bytes), format version (4), group id (8), applied index (8), then the
 * payload of InstallSnapshot. Thread-safe across groups; the owner of a group serializes its calls. All methods but
 * {@link #index} and {@link #path} block.
 */
public final class SnapshotFiles {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotFiles.class);
    private static final int VERSION = 1;
    private static final int HEADER_BYTES = 24;
    /** The JDK stages heap I/O in a direct buffer of the same size and caches that buffer. */
    private static final int IO_BYTES = 256 << 10;

    private final FileIo files;
    private final Path directory;
    private final Map<RaftGroupId, Long> indexes = new ConcurrentHashMap<>();

    /** @param dataDirectory the broker's first data directory */
    public SnapshotFiles(FileIo files, Path dataDirectory) {
        this.files = files;
        this.directory = dataDirectory.resolve("snapshots");
    }

    /** The location of the group's file, whether or not it exists. */
    public Path path(RaftGroupId group) {
        return directory.resolve(group.value() + ".snapshot");
    }

    /** The applied index of the file that was last read or written, or 0. */
    public long index(RaftGroupId group) {
        return indexes.getOrDefault(group, 0L);
    }

    /** Returns the group's snapshot, or null if the file is missing or corrupt. */
    public @Nullable Checkpoint<byte[]> read(RaftGroupId group) throws IOException {
        Path path = path(group);
        if (!files.exists(path)) {
            return null;
        }
        byte[] bytes;
        try (FileHandle file = files.open(path)) {
            bytes = new byte[Math.toIntExact(file.size())];
            for (int at = 0; at < bytes.length; at += IO_BYTES) {
                file.read(chunk(bytes, at), at);
            }
        }
        ByteBuffer header = ByteBuffer.wrap(bytes);
        if (bytes.length < HEADER_BYTES || header.getInt() != checksum(bytes)) {
            LOG.warn("Ignoring corrupt snapshot {}: CRC mismatch", path);
            return null;
        }
        int version = header.getInt();
        if (version != VERSION) {
            throw new IOException(path + " has format version " + version + "; run the Balsa release that wrote it");
        }
        if (header.getLong() != group.value()) {
            LOG.warn("Ignoring snapshot {}: it belongs to another Raft group", path);
            return null;
        }
        if (indexes.isEmpty()) {
            // The previous process may have died between a rename and its sync.
            files.syncDirectory(directory);
        }
        long index = header.getLong();
        indexes.put(group, index);
        return new Checkpoint<>(index, Arrays.copyOfRange(bytes, HEADER_BYTES, bytes.length));
    }

    /** Replaces the group's snapshot atomically and durably. */
    public void write(RaftGroupId group, long index, byte[] payload) throws IOException {
        byte[] bytes = new byte[HEADER_BYTES + payload.length];
        ByteBuffer.wrap(bytes)
                .putInt(0)
                .putInt(VERSION)
                .putLong(group.value())
                .putLong(index)
                .put(payload);
        ByteBuffer.wrap(bytes).putInt(checksum(bytes));
        if (indexes.isEmpty() || !files.exists(directory)) {
            files.createDirectories(directory);
            files.syncDirectory(Objects.requireNonNull(directory.getParent()));
        }
        Path temporary = temporary(group);
        files.delete(temporary);
        try (FileHandle file = files.create(temporary)) {
            for (int at = 0; at < bytes.length; at += IO_BYTES) {
                file.write(chunk(bytes, at), at);
            }
            file.force();
        }
        files.rename(temporary, path(group));
        files.syncDirectory(directory);
        indexes.put(group, index);
    }

    /** Durably deletes the group's snapshot, if there is one. */
    public void delete(RaftGroupId group) throws IOException {
        indexes.remove(group);
        for (Path path : List.of(temporary(group), path(group))) {
            if (files.exists(path)) {
                files.delete(path);
                files.syncDirectory(directory);
            }
        }
    }

    private Path temporary(RaftGroupId group) {
        return directory.resolve(group.value() + ".tmp");
    }

    private static ByteBuffer chunk(byte[] bytes, int at) {
        return ByteBuffer.wrap(bytes, at, Math.min(IO_BYTES, bytes.length - at)).slice();
    }

    private static int checksum(byte[] bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, Integer.BYTES, bytes.length - Integer.BYTES);
        return (int) crc.getValue();
    }
}
