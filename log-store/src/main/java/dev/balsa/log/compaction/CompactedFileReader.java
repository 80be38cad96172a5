package dev.balsa.log.compaction;

import dev.balsa.log.CompactedFile;
import dev.balsa.log.entry.CompactedFrames;
import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.EntryHeader;
import dev.balsa.log.entry.StoredEntry;
import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.FileIo;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import java.util.zip.CRC32C;

/** Finds and verifies batches in one compacted file. Not thread-safe. */
final class CompactedFileReader implements AutoCloseable {
    private static final int SCAN_BYTES = 64 << 10;

    /** The JDK stages heap I/O in a direct buffer of the same size and caches that buffer. */
    private static final int IO_BYTES = 256 << 10;

    private final CompactedFile file;
    private final FileHandle handle;

    CompactedFileReader(FileIo io, Path directory, CompactedFile file) throws IOException {
        this.file = file;
        this.handle = io.open(directory.resolve(file.name()));
    }

    /**
     * Returns batches from the first that ends after {@code offset}, which must exist: at least one, up to
     * {@code maxBytes}.
     */
    List<StoredEntry> read(long offset, int maxBytes) throws IOException {
        long position = positionOf(offset);
        EntryHeader first = EntryHeader.read(bytes(position, EntryFrame.HEADER_BYTES), 0);
        int lengthBytes = (int) Math.min(Math.max(maxBytes, first.lengthBytes()), file.dataBytes() - position);
        List<StoredEntry> entries =
                CompactedFrames.decode(bytes(position, lengthBytes).array());
        if (entries.isEmpty() || first.nextOffset() <= offset || first.nextOffset() > file.nextOffset()) {
            throw new CorruptEntryException("the batch at byte " + position + " does not match the manifest");
        }
        return entries;
    }

    private long positionOf(long offset) throws IOException {
        long start = lastRow(row -> row.baseOffset() <= offset).position();
        ByteBuffer window = bytes(
                start, (int) Math.min(IndexRow.INTERVAL_BYTES + EntryFrame.HEADER_BYTES, file.dataBytes() - start));
        int at = 0;
        // A frame beyond the interval has the next row, so it ends after the offset.
        while (at < IndexRow.INTERVAL_BYTES) {
            EntryHeader header = EntryHeader.read(window, at);
            if (header.nextOffset() > offset) {
                break;
            }
            at += header.lengthBytes();
        }
        return start + at;
    }

    /** Base offset of the first batch that ends after {@code fromOffset} and has at least this timestamp, or -1. */
    long offsetForTimestamp(long timestampMs, long fromOffset) throws IOException {
        long offset = Math.max(
                fromOffset,
                lastRow(row -> row.maxTimestampBeforeMs() < timestampMs).baseOffset());
        while (offset < file.nextOffset()) {
            for (StoredEntry entry : read(offset, SCAN_BYTES)) {
                if (entry.header().maxTimestampMs() >= timestampMs) {
                    return entry.header().baseOffset();
                }
                offset = entry.header().nextOffset();
            }
        }
        return -1;
    }

    /** Adds the bytes from {@code position} on to the checksum; returns their number. */
    int checksum(CRC32C crc, long position, int maxBytes) throws IOException {
        int lengthBytes = (int) Math.min(maxBytes, file.sizeBytes() - position);
        crc.update(bytes(position, lengthBytes));
        return lengthBytes;
    }

    /** Returns the last row that matches, or the first if none does. The matching rows must precede the others. */
    private IndexRow lastRow(Predicate<IndexRow> matches) throws IOException {
        IndexRow found = new IndexRow(file.baseOffset(), 0, -1);
        int low = 1;
        int high = file.indexRows() - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            IndexRow row = IndexRow.decode(bytes(file.dataBytes() + (long) middle * IndexRow.BYTES, IndexRow.BYTES));
            if (matches.test(row)) {
                found = row;
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return found;
    }

    private ByteBuffer bytes(long position, int lengthBytes) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(Math.max(0, lengthBytes));
        for (int at = 0; at < lengthBytes; at += IO_BYTES) {
            int wanted = Math.min(IO_BYTES, lengthBytes - at);
            if (handle.read(bytes.slice(at, wanted), position + at) < wanted) {
                throw new CorruptEntryException("the file has " + handle.size() + " of " + file.sizeBytes() + " bytes");
            }
        }
        return bytes;
    }

    @Override
    public void close() throws IOException {
        handle.close();
    }
}
