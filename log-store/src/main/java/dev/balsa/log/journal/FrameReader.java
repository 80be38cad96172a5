package dev.balsa.log.journal;

import dev.balsa.raft.log.Entry;
import java.io.IOException;
import java.nio.ByteBuffer;

/** Reads frame bodies into a reused buffer. Not thread-safe. */
final class FrameReader {
    private final long owner;
    private final ByteBuffer chunk;
    private byte[] reused = new byte[0];

    /** @param chunk a buffer from {@link FileScan#allocateChunk} */
    FrameReader(long owner, ByteBuffer chunk) {
        this.owner = owner;
        this.chunk = chunk;
    }

    FileScan scan(JournalFile file) throws IOException {
        return FileScan.read(file, owner, chunk);
    }

    /** The body of a complete frame, valid until the next read. */
    ByteBuffer body(ScannedFrame frame) throws IOException {
        ByteBuffer found = intactBody(frame);
        if (found.remaining() < frame.header().bodyLength()) {
            throw new IOException(frame.file() + ": frame " + frame.lsn() + " became unreadable after it was scanned");
        }
        return found;
    }

    /** The prefix of the body that is in intact blocks, valid until the next read. */
    ByteBuffer intactBody(ScannedFrame frame) throws IOException {
        JournalBlock.FrameHeader header = frame.header();
        int bodyLength = header.bodyLength();
        byte[] body = reused.length < bodyLength ? new byte[bodyLength] : reused;
        if (body.length <= Entry.MAX_REGULAR_BYTES) {
            reused = body;
        }
        int block = 0;
        int length = 0;
        while (length < bodyLength) {
            chunk.clear().limit(Math.min(chunk.capacity(), (header.blockCount() - block) * JournalBlock.BYTES));
            int count = frame.file().read(frame.firstBlock() + block, chunk);
            for (int i = 0; i < count && length < bodyLength; i++) {
                int at = i * JournalBlock.BYTES;
                if (!JournalBlock.isValid(chunk, at, owner, frame.firstBlock() + block + i)
                        || !JournalBlock.frame(chunk, at).equals(header)) {
                    return ByteBuffer.wrap(body, 0, length);
                }
                int chunkBytes = Math.min(bodyLength - length, JournalBlock.PAYLOAD_BYTES);
                chunk.get(at + JournalBlock.HEADER_BYTES, body, length, chunkBytes);
                length += chunkBytes;
            }
            block += count;
            if (count == 0) {
                break;
            }
        }
        return ByteBuffer.wrap(body, 0, length);
    }
}
