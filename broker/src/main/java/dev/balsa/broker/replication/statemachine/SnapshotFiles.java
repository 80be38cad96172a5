package dev.balsa.broker.replication.statemachine;

import dev.balsa.broker.replication.store.PieceStream;
import dev.balsa.broker.replication.store.SnapshotSource;
import dev.balsa.log.io.DiskFull;
import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.FileIo;
import dev.balsa.raft.RaftGroupId;
import java.io.Flushable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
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
    private volatile @Nullable String failure;

    /** @param dataDirectory the broker's first data directory */
    public SnapshotFiles(FileIo files, Path dataDirectory) {
        this.files = files;
        this.directory = dataDirectory.resolve("snapshots");
    }

    /** The location of the group's file, whether or not it exists. */
    Path path(RaftGroupId group) {
        return directory.resolve(group.value() + ".snapshot");
    }

    /** The applied index of the file that was last read or written, or 0. */
    public long index(RaftGroupId group) {
        return indexes.getOrDefault(group, 0L);
    }

    /** Returns the group's snapshot, or null if the file is missing or corrupt. */
    public @Nullable Checkpoint<SnapshotSource> read(RaftGroupId group) throws IOException {
        Path path = path(group);
        if (!files.exists(path)) {
            return null;
        }
        ByteBuffer header;
        CRC32C crc = new CRC32C();
        try (InputStream in = open(path, 0)) {
            header = ByteBuffer.wrap(in.readNBytes(HEADER_BYTES));
            crc.update(header.duplicate().position(Math.min(Integer.BYTES, header.limit())));
            new CheckedInputStream(in, crc).transferTo(OutputStream.nullOutputStream());
        }
        if (header.limit() < HEADER_BYTES || header.getInt() != (int) crc.getValue()) {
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
            sync(() -> files.syncDirectory(directory));
        }
        long index = header.getLong();
        indexes.put(group, index);
        return new Checkpoint<>(index, () -> open(path, HEADER_BYTES));
    }

    private InputStream open(Path path, long start) throws IOException {
        FileHandle file = files.open(path);
        return new PieceStream() {
            private long position = start;

            @Override
            protected byte @Nullable [] nextPiece() throws IOException {
                byte[] piece = new byte[Math.clamp(file.size() - position, 0, IO_BYTES)];
                if (piece.length == 0) {
                    return null;
                }
                file.read(ByteBuffer.wrap(piece), position);
                position += piece.length;
                return piece;
            }

            @Override
            public void close() throws IOException {
                file.close();
            }
        };
    }

    /** Replaces the group's snapshot atomically and durably. */
    public void write(RaftGroupId group, long index, SnapshotSource payload) throws IOException {
        if (indexes.isEmpty() || !files.exists(directory)) {
            files.createDirectories(directory);
            sync(() -> files.syncDirectory(Objects.requireNonNull(directory.getParent())));
        }
        Path temporary = temporary(group);
        files.delete(temporary);
        try (InputStream in = payload.open();
                FileHandle file = files.create(temporary)) {
            ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES)
                    .putInt(0)
                    .putInt(VERSION)
                    .putLong(group.value())
                    .putLong(index);
            CRC32C crc = new CRC32C();
            crc.update(header.array(), Integer.BYTES, HEADER_BYTES - Integer.BYTES);
            long position = HEADER_BYTES;
            for (byte[] piece = in.readNBytes(IO_BYTES); piece.length > 0; piece = in.readNBytes(IO_BYTES)) {
                crc.update(piece);
                file.write(ByteBuffer.wrap(piece), position);
                position += piece.length;
            }
            file.write(header.putInt(0, (int) crc.getValue()).flip(), 0);
            sync(file::force);
        } catch (IOException e) {
            if (DiskFull.isCauseOf(e)) {
                // The partial file would keep the space that other writes need.
                files.delete(temporary);
            }
            throw e;
        }
        files.rename(temporary, path(group));
        sync(() -> files.syncDirectory(directory));
        indexes.put(group, index);
    }

    /** Durably deletes the group's snapshot, if there is one. */
    public void delete(RaftGroupId group) throws IOException {
        indexes.remove(group);
        for (Path path : List.of(temporary(group), path(group))) {
            if (files.exists(path)) {
                files.delete(path);
                sync(() -> files.syncDirectory(directory));
            }
        }
    }

    /** Returns the cause of a failed fsync, after which the disk must not be used, or null. Never blocks. */
    public @Nullable String failure() {
        return failure;
    }

    private void sync(Flushable fsync) throws IOException {
        try {
            fsync.flush();
        } catch (IOException e) {
            if (!DiskFull.isCauseOf(e)) {
                failure = "an fsync in " + directory + " has failed: " + e.getMessage();
            }
            throw e;
        }
    }

    private Path temporary(RaftGroupId group) {
        return directory.resolve(group.value() + ".tmp");
    }
}
