package dev.balsa.log.compaction;

import dev.balsa.log.CompactedFile;
import dev.balsa.log.entry.CorruptEntryException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * A row of a compacted file's sparse index. Each row has its own checksum, so a reader searches the index on disk and
 * keeps nothing in memory.
 *
 * @param maxTimestampBeforeMs largest timestamp of all earlier batches in the file, or -1
 */
record IndexRow(long baseOffset, long position, long maxTimestampBeforeMs) {
    /** The first frame has a row, and so has each frame that starts at least this far after the previous row. */
    static final int INTERVAL_BYTES = 16 << 10;

    static final int BYTES = CompactedFile.INDEX_ROW_BYTES;
    private static final int CHECKED_BYTES = BYTES - Integer.BYTES;

    ByteBuffer encode() {
        ByteBuffer row =
                ByteBuffer.allocate(BYTES).putLong(baseOffset).putLong(position).putLong(maxTimestampBeforeMs);
        return row.putInt(checksum(row)).flip();
    }

    static IndexRow decode(ByteBuffer row) throws CorruptEntryException {
        if (row.getInt(CHECKED_BYTES) != checksum(row)) {
            throw new CorruptEntryException("an index row does not match its checksum");
        }
        return new IndexRow(row.getLong(), row.getLong(), row.getLong());
    }

    private static int checksum(ByteBuffer row) {
        CRC32C crc = new CRC32C();
        crc.update(row.slice(0, CHECKED_BYTES));
        return (int) crc.getValue();
    }
}
