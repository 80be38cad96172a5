package dev.balsa.log.entry;

import dev.balsa.raft.log.EntryKind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The frames of compacted files and of their transfer between brokers. They are data entry frames whose batch may have
 * lost records, but keeps its offset range.
 */
public final class CompactedFrames {
    private CompactedFrames() {}

    /**
     * Returns the entry with another batch of the same offset range.
     *
     * @param checksum the batch's CRC
     * @throws IOException if the batch exceeds the frame size limit
     */
    public static StoredEntry withBatch(StoredEntry entry, ByteBuffer batch, int checksum, long maxTimestampMs)
            throws IOException {
        EntryHeader header = entry.header();
        if (batch.remaining() > EntryFrame.MAX_FRAME_BYTES - EntryFrame.HEADER_BYTES) {
            throw new IOException("the batch at offset " + header.baseOffset() + " grows to " + batch.remaining()
                    + " bytes when it is compressed again; delete it with balsa topic delete-records");
        }
        return new StoredEntry(
                new EntryHeader(
                        EntryFrame.HEADER_BYTES + batch.remaining(),
                        header.index(),
                        header.term(),
                        header.kind(),
                        header.baseOffset(),
                        header.offsetCount(),
                        checksum,
                        header.appendTimeMs(),
                        maxTimestampMs),
                batch);
    }

    /** Returns the entry marked as part of an aborted transaction. */
    public static StoredEntry aborted(StoredEntry entry) {
        EntryHeader header = entry.header();
        return new StoredEntry(
                new EntryHeader(
                        header.lengthBytes(),
                        header.index(),
                        header.term(),
                        header.kind(),
                        header.baseOffset(),
                        header.offsetCount(),
                        header.payloadChecksum(),
                        header.appendTimeMs(),
                        header.maxTimestampMs(),
                        /* isAborted= */ true),
                entry.payload());
    }

    public static byte[] encode(List<StoredEntry> entries) {
        ByteBuffer out = ByteBuffer.allocate(
                entries.stream().mapToInt(entry -> entry.header().lengthBytes()).sum());
        entries.forEach(
                entry -> out.put(entry.header().encode()).put(entry.payload().duplicate()));
        return out.array();
    }

    /** Verifies the frames at the start of the array, up to an incomplete one. The result shares the array. */
    public static List<StoredEntry> decode(byte[] bytes) throws CorruptEntryException {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        List<StoredEntry> entries = new ArrayList<>();
        long nextOffset = 0;
        for (int at = 0; bytes.length - at >= EntryFrame.HEADER_BYTES; ) {
            EntryHeader header = EntryHeader.read(in, at);
            if (header.lengthBytes() > bytes.length - at) {
                break;
            }
            if (header.kind() != EntryKind.DATA || header.baseOffset() < nextOffset) {
                throw new CorruptEntryException("entry " + header.index() + " is out of place");
            }
            EntryFrame.verifyPayload(header, in, at);
            entries.add(new StoredEntry(
                    header, in.slice(at + EntryFrame.HEADER_BYTES, header.lengthBytes() - EntryFrame.HEADER_BYTES)));
            nextOffset = header.nextOffset();
            at += header.lengthBytes();
        }
        return entries;
    }
}
