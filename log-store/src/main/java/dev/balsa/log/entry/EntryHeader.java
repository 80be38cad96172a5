package dev.balsa.log.entry;

import dev.balsa.raft.log.EntryKind;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;

/**
 * The first 64 bytes of an entry frame, checksummed separately. They locate the next frame even if the payload is
 * corrupt, so scans and lookups need not read payloads.
 *
 * @param lengthBytes size of the frame, including the header
 * @param offsetCount size of the offset range, 0 for a control entry; a sparse batch has fewer records
 * @param payloadChecksum CRC32C of the payload; for DATA, from byte 21 on (the batch's own CRC)
 * @param isAborted only in a compacted file: the batch belongs to an aborted transaction
 */
public record EntryHeader(
        int lengthBytes,
        long index,
        int term,
        EntryKind kind,
        long baseOffset,
        int offsetCount,
        int payloadChecksum,
        long appendTimeMs,
        long maxTimestampMs,
        boolean isAborted) {

    /** The header of an entry of the Raft log. */
    public EntryHeader(
            int lengthBytes,
            long index,
            int term,
            EntryKind kind,
            long baseOffset,
            int offsetCount,
            int payloadChecksum,
            long appendTimeMs,
            long maxTimestampMs) {
        this(
                lengthBytes,
                index,
                term,
                kind,
                baseOffset,
                offsetCount,
                payloadChecksum,
                appendTimeMs,
                maxTimestampMs,
                false);
    }

    /** Reads the header at an absolute position without moving {@code source}; the payload need not be there. */
    public static EntryHeader read(ByteBuffer source, int at) throws CorruptEntryException {
        ByteBuffer in = source.order() == ByteOrder.BIG_ENDIAN ? source : source.duplicate();
        if (at < 0 || in.limit() - at < EntryFrame.HEADER_BYTES) {
            throw new CorruptEntryException("entry header is truncated: " + Math.max(0, in.limit() - at) + " bytes");
        }
        if (in.getInt(at + EntryFrame.HEADER_CHECKSUM_AT) != checksum(in, at)) {
            throw new CorruptEntryException("entry header does not match its checksum");
        }
        byte version = in.get(at + EntryFrame.VERSION_AT);
        if (version != EntryFrame.FORMAT_VERSION) {
            throw new CorruptEntryException("entry has the unknown format version " + version);
        }
        int flags = in.getShort(at + EntryFrame.FLAGS_AT);
        EntryHeader header = new EntryHeader(
                in.getInt(at + EntryFrame.LENGTH_AT),
                in.getLong(at + EntryFrame.INDEX_AT),
                in.getInt(at + EntryFrame.TERM_AT),
                kind(in.get(at + EntryFrame.KIND_AT)),
                in.getLong(at + EntryFrame.BASE_OFFSET_AT),
                in.getInt(at + EntryFrame.OFFSET_COUNT_AT),
                in.getInt(at + EntryFrame.PAYLOAD_CHECKSUM_AT),
                in.getLong(at + EntryFrame.APPEND_TIME_AT),
                in.getLong(at + EntryFrame.MAX_TIMESTAMP_AT),
                flags == EntryFrame.ABORTED);
        if ((flags & ~EntryFrame.ABORTED) != 0 || in.getLong(at + EntryFrame.RESERVED_LONG_AT) != 0) {
            throw new CorruptEntryException("entry " + header.index + " has reserved bytes set");
        }
        header.checkRanges();
        return header;
    }

    /**
     * A cheap pre-check for byte-wise header searches, with few false positives and no false negatives. Requires 64
     * bytes in a big-endian buffer.
     */
    public static boolean isLikelyAt(ByteBuffer in, int at) {
        int length = in.getInt(at + EntryFrame.LENGTH_AT);
        return in.get(at + EntryFrame.VERSION_AT) == EntryFrame.FORMAT_VERSION
                && (in.getShort(at + EntryFrame.FLAGS_AT) & ~EntryFrame.ABORTED) == 0
                && in.getLong(at + EntryFrame.RESERVED_LONG_AT) == 0
                && length >= EntryFrame.HEADER_BYTES
                && length <= EntryFrame.MAX_FRAME_BYTES;
    }

    /** The inverse of {@link #read}. */
    public byte[] encode() {
        byte[] header = new byte[EntryFrame.HEADER_BYTES];
        EntryFrame.putHeader(header, this);
        return header;
    }

    public long nextOffset() {
        return baseOffset + offsetCount;
    }

    /** Whether it is a batch without records, which a mirror or a partial restore has written. Readers skip it. */
    public boolean isGap() {
        return kind == EntryKind.DATA && lengthBytes == EntryFrame.HEADER_BYTES + EntryFrame.BATCH_HEADER_BYTES;
    }

    void checkRanges() throws CorruptEntryException {
        boolean data = kind == EntryKind.DATA;
        int minBytes = EntryFrame.HEADER_BYTES + (data ? EntryFrame.BATCH_HEADER_BYTES : 0);
        if (lengthBytes < minBytes || lengthBytes > EntryFrame.MAX_FRAME_BYTES) {
            throw new CorruptEntryException("entry " + index + " claims " + lengthBytes + " bytes");
        }
        if (index < 1 || term < 1) {
            throw new CorruptEntryException("entry claims index " + index + " and term " + term);
        }
        if (data ? offsetCount < 1 : offsetCount != 0) {
            throw new CorruptEntryException(kind + " entry " + index + " claims " + offsetCount + " offsets");
        }
        if (baseOffset < 0 || baseOffset > Long.MAX_VALUE - offsetCount) {
            throw new CorruptEntryException("entry " + index + " claims base offset " + baseOffset);
        }
        if (!data && isAborted) {
            throw new CorruptEntryException(kind + " entry " + index + " claims to be aborted");
        }
        if (!data && maxTimestampMs != EntryFrame.NO_TIMESTAMP) {
            throw new CorruptEntryException(kind + " entry " + index + " claims the timestamp " + maxTimestampMs);
        }
    }

    private static EntryKind kind(byte code) throws CorruptEntryException {
        try {
            return EntryKind.ofCode(code);
        } catch (IllegalArgumentException unknown) {
            throw new CorruptEntryException("entry has the unknown kind " + code);
        }
    }

    private static int checksum(ByteBuffer in, int at) {
        CRC32C crc = new CRC32C();
        crc.update(in.slice(at + EntryFrame.LENGTH_AT, 4));
        crc.update(in.slice(at + EntryFrame.INDEX_AT, EntryFrame.HEADER_BYTES - EntryFrame.INDEX_AT));
        return (int) crc.getValue();
    }
}
