package dev.balsa.log.segment;

import dev.balsa.log.io.FileIo;
import dev.balsa.raft.log.Entry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/** Writes consecutive entries through a pooled buffer, in a single write if they fit. */
final class EntryWriter {
    private EntryWriter() {}

    /** Receives bytes and their file position, in a buffer that suits {@link SegmentOutput#writeDirect}. */
    @FunctionalInterface
    interface Target {
        void write(ByteBuffer bytes, long position) throws IOException;
    }

    static void write(List<Entry> entries, long position, BufferPool buffers, Target target) throws IOException {
        ByteBuffer buffer = buffers.acquire();
        try {
            // A full buffer then ends at a block boundary of the file.
            buffer.position((int) (position % FileIo.BLOCK_BYTES)).mark();
            long at = position;
            for (Entry entry : entries) {
                at = put(entry.frame(), buffer, at, target);
            }
            flush(buffer, at, target);
        } finally {
            buffers.release(buffer);
        }
    }

    /**
     * Appends to a buffer that starts at file position {@code at}, flushing as needed; returns its new start position.
     */
    private static long put(byte[] bytes, ByteBuffer buffer, long at, Target target) throws IOException {
        long bufferAt = at;
        for (int done = 0; done < bytes.length; ) {
            if (!buffer.hasRemaining()) {
                bufferAt = flush(buffer, bufferAt, target);
            }
            int part = Math.min(buffer.remaining(), bytes.length - done);
            buffer.put(bytes, done, part);
            done += part;
        }
        return bufferAt;
    }

    private static long flush(ByteBuffer buffer, long at, Target target) throws IOException {
        buffer.limit(buffer.position()).reset();
        long end = at + buffer.remaining();
        target.write(buffer, at);
        buffer.clear().mark();
        return end;
    }
}
