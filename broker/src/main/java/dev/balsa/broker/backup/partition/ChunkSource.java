package dev.balsa.broker.backup.partition;

import com.google.protobuf.ByteString;
import dev.balsa.log.CompactedFile;
import dev.balsa.log.CompactedLog;
import dev.balsa.log.CompactedPrefix;
import dev.balsa.log.entry.CompactedFrames;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.EntryHeader;
import dev.balsa.log.entry.StoredEntry;
import dev.balsa.proto.internal.v1.BackupChunk;
import dev.balsa.proto.internal.v1.PartitionBackup;
import dev.balsa.raft.log.Entry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * A part of a captured partition that is uploaded in chunks. Positions are those of {@link BackupChunk}. Thread-safe.
 */
sealed interface ChunkSource {
    /** Verified frames, and the position after them. */
    record Frames(byte[] bytes, long end) {
        int maxBatchBytes() throws IOException {
            int maxBytes = 0;
            ByteBuffer in = ByteBuffer.wrap(bytes);
            for (int at = 0; at < bytes.length; ) {
                int frameBytes = EntryHeader.read(in, at).lengthBytes();
                maxBytes = Math.max(maxBytes, frameBytes - EntryFrame.HEADER_BYTES);
                at += frameBytes;
            }
            return maxBytes;
        }
    }

    /** The extension of the chunks' keys. */
    String suffix();

    long end();

    /** Returns the position at which the chunk after this position starts; {@link #end} if there is none. */
    long startFrom(long position);

    /** Reads at least one frame. Blocks. */
    Frames read(long start, int maxBytes) throws IOException;

    /** Equals the fingerprint of a chunk that ends here only if this source has the same frames. Blocks. */
    ByteString fingerprint(long chunkEnd) throws IOException;

    /** Returns the chunks of an earlier backup that are worth sharing, in order. */
    List<BackupChunk> chunksOf(PartitionBackup parent);

    /** The log entries from {@code firstIndex} to {@code end}, exclusive. */
    record Entries(PartitionCapture capture, long firstIndex, long end, int smallChunkBytes) implements ChunkSource {
        /** Every backup of a slow partition adds a small chunk. This many in a row are uploaded again, merged. */
        static final int MAX_SMALL_CHUNKS = 16;

        @Override
        public String suffix() {
            return ".entries";
        }

        @Override
        public long startFrom(long position) {
            return Math.max(position, firstIndex);
        }

        @Override
        public Frames read(long start, int maxBytes) throws IOException {
            List<Entry> entries = new ArrayList<>();
            int sizeBytes = 0;
            // A read stops at the end of a segment.
            while (start + entries.size() < end && sizeBytes < maxBytes / 2) {
                for (Entry entry : capture.log().read(start + entries.size(), maxBytes - sizeBytes)) {
                    if (entry.index() < end) {
                        entries.add(entry);
                        sizeBytes += entry.sizeBytes();
                    }
                }
            }
            if (entries.size() == 1) {
                return new Frames(entries.getFirst().frame(), start + 1);
            }
            ByteBuffer bytes = ByteBuffer.allocate(sizeBytes);
            entries.forEach(entry -> bytes.put(entry.frame()));
            return new Frames(bytes.array(), start + entries.size());
        }

        /**
         * Logs that share an entry share all before it. A forced recovery or a rollback can use an index and term
         * twice, so the offset, append time and checksum have to match too.
         */
        @Override
        public ByteString fingerprint(long chunkEnd) throws IOException {
            return ByteString.copyFrom(capture.pin().headerAtIndex(chunkEnd - 1).encode());
        }

        @Override
        public List<BackupChunk> chunksOf(PartitionBackup parent) {
            List<BackupChunk> chunks = parent.getChunksList();
            int small = (int) chunks.reversed().stream()
                    .takeWhile(chunk -> parent.getObjects(chunk.getObject()).getSizeBytes() < smallChunkBytes)
                    .count();
            boolean merges = small >= MAX_SMALL_CHUNKS && chunks.getLast().getEnd() < end;
            return merges ? chunks.subList(0, chunks.size() - small) : chunks;
        }
    }

    /** The batches of a compacted prefix. No chunk spans two files. */
    record Compacted(CompactedLog log, CompactedPrefix prefix) implements ChunkSource {
        @Override
        public String suffix() {
            return CompactedFile.SUFFIX;
        }

        @Override
        public long end() {
            return prefix.files().isEmpty() ? 0 : prefix.files().getLast().nextOffset();
        }

        @Override
        public long startFrom(long position) {
            CompactedFile file = prefix.fileFrom(position);
            return file == null ? end() : Math.max(position, file.baseOffset());
        }

        @Override
        public Frames read(long start, int maxBytes) throws IOException {
            List<StoredEntry> batches = log.read(prefix, start, maxBytes);
            return new Frames(
                    CompactedFrames.encode(batches), batches.getLast().header().nextOffset());
        }

        @Override
        public ByteString fingerprint(long chunkEnd) {
            CompactedFile file = Objects.requireNonNull(prefix.fileFrom(chunkEnd - 1));
            return ByteString.copyFrom(ByteBuffer.allocate(3 * Long.BYTES + Integer.BYTES)
                    .putLong(file.baseOffset())
                    .putLong(file.nextOffset())
                    .putLong(file.dataBytes())
                    .putInt(file.checksum())
                    .array());
        }

        @Override
        public List<BackupChunk> chunksOf(PartitionBackup parent) {
            return parent.getPrefix().getChunksList();
        }
    }
}
