package dev.balsa.log.compaction;

import dev.balsa.log.CompactedFile;
import dev.balsa.log.CompactedLog;
import dev.balsa.log.entry.EntryHeader;
import dev.balsa.log.entry.StoredEntry;
import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.FileIo;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.zip.CRC32C;

/** Writes the frames of one compacted file, and then its index. */
final class CompactedFileWriter implements CompactedLog.Writer {
    private static final int BUFFER_BYTES = 256 << 10;

    /** Small fsyncs keep the journal's own from queueing behind a whole file. */
    private static final long UNFORCED_BYTES = 4 << 20;

    private final FileIo io;
    private final Path path;
    private final FileHandle handle;
    private final long id;
    private final long baseOffset;
    private final long minFreeBytes;
    private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
    private final CRC32C crc = new CRC32C();
    private final List<IndexRow> rows = new ArrayList<>();

    private long nextOffset;
    private long dataBytes;
    private long writtenBytes;
    private long forcedBytes;
    private long firstTombstoneOffset = CompactedFile.NO_TOMBSTONE;
    private long firstAppendTimeMs;
    private long lastAppendTimeMs;
    private long maxTimestampMs = -1;
    private boolean isFinished;

    CompactedFileWriter(FileIo io, Path directory, long id, long baseOffset, long minFreeBytes) throws IOException {
        this.io = io;
        this.path = directory.resolve(CompactedFile.name(baseOffset, id));
        this.id = id;
        this.baseOffset = baseOffset;
        this.nextOffset = baseOffset;
        this.minFreeBytes = minFreeBytes;
        // A crash may have left a file of this name.
        io.delete(path);
        this.handle = io.create(path);
    }

    @Override
    public void append(StoredEntry entry, long tombstoneOffset) throws IOException {
        EntryHeader header = entry.header();
        if (header.baseOffset() < nextOffset) {
            throw new IllegalArgumentException("the batch at offset " + header.baseOffset() + " precedes the end of "
                    + path + " at " + nextOffset);
        }
        if (rows.isEmpty()) {
            firstAppendTimeMs = header.appendTimeMs();
        }
        if (rows.isEmpty() || dataBytes - rows.getLast().position() >= IndexRow.INTERVAL_BYTES) {
            rows.add(new IndexRow(header.baseOffset(), dataBytes, maxTimestampMs));
        }
        put(ByteBuffer.wrap(header.encode()));
        put(entry.payload());
        dataBytes += header.lengthBytes();
        nextOffset = header.nextOffset();
        lastAppendTimeMs = header.appendTimeMs();
        maxTimestampMs = Math.max(maxTimestampMs, header.maxTimestampMs());
        firstTombstoneOffset = Math.min(firstTombstoneOffset, tombstoneOffset);
    }

    @Override
    public long dataBytes() {
        return dataBytes;
    }

    @Override
    public long firstAppendTimeMs() {
        return firstAppendTimeMs;
    }

    @Override
    public CompactedFile finish() throws IOException {
        for (IndexRow row : rows) {
            put(row.encode());
        }
        flush();
        handle.force();
        handle.close();
        isFinished = true;
        return new CompactedFile(
                id,
                baseOffset,
                nextOffset,
                dataBytes,
                rows.size(),
                (int) crc.getValue(),
                firstTombstoneOffset,
                firstAppendTimeMs,
                lastAppendTimeMs,
                maxTimestampMs);
    }

    private void put(ByteBuffer source) throws IOException {
        for (int at = source.position(); at < source.limit(); ) {
            int lengthBytes = Math.min(buffer.remaining(), source.limit() - at);
            buffer.put(buffer.position(), source, at, lengthBytes).position(buffer.position() + lengthBytes);
            at += lengthBytes;
            if (!buffer.hasRemaining()) {
                flush();
            }
        }
    }

    private void flush() throws IOException {
        int lengthBytes = buffer.flip().remaining();
        if (io.usableBytes(Objects.requireNonNull(path.getParent())) - lengthBytes < minFreeBytes) {
            throw new IOException(
                    "No space left on device: compaction leaves " + minFreeBytes + " bytes free for other writes");
        }
        crc.update(buffer.array(), 0, lengthBytes);
        handle.write(buffer, writtenBytes);
        buffer.clear();
        writtenBytes += lengthBytes;
        if (writtenBytes - forcedBytes >= UNFORCED_BYTES) {
            handle.force();
            forcedBytes = writtenBytes;
        } else {
            handle.startWriteback();
        }
    }

    @Override
    public void close() throws IOException {
        if (!isFinished) {
            isFinished = true;
            handle.close();
            io.delete(path);
        }
    }
}
