package dev.balsa.broker.backup.partition;

import dev.balsa.log.CompactedLog;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.entry.CompactedFrames;
import dev.balsa.log.entry.StoredEntry;
import dev.balsa.proto.internal.v1.BackupChunk;
import dev.balsa.raft.log.Entry;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;

/**
 * Reads the frames of a backup's chunk from a replica again. Only their checksum tells that they are the same. Blocks.
 */
public final class LocalChunks {
    private static final int READ_BYTES = 1 << 20;

    private LocalChunks() {}

    /** Returns at most a little more than {@code sizeBytes}. */
    public static byte[] entries(PartitionLog log, BackupChunk chunk, long sizeBytes) throws IOException {
        var frames = new ByteArrayOutputStream();
        long index = chunk.getStart();
        while (index < chunk.getEnd()
                && frames.size() < sizeBytes
                && !log.isDeleted(index)
                && index <= log.storedIndex()) {
            for (Entry entry : log.read(index, READ_BYTES)) {
                if (index++ < chunk.getEnd()) {
                    frames.writeBytes(entry.frame());
                }
            }
        }
        return frames.toByteArray();
    }

    /** Likewise, from the compacted prefix. */
    public static byte[] compacted(PartitionLog log, BackupChunk chunk, long sizeBytes) throws IOException {
        CompactedLog compacted = log.compacted();
        List<StoredEntry> batches =
                compacted.read(compacted.prefix(), chunk.getStart(), Math.toIntExact(2 * sizeBytes));
        return CompactedFrames.encode(batches.stream()
                .filter(batch -> batch.header().nextOffset() <= chunk.getEnd())
                .toList());
    }
}
