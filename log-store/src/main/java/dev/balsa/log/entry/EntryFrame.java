package dev.balsa.log.entry;

import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.raft.membership.Configuration;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The encoding of an entry. Big-endian:
 *
 * <pre>
 *  0 length u32           the whole frame, at most {@link #MAX_FRAME_BYTES}
 *  4 headerChecksum u32   CRC32C over bytes 0..4 and then 8..64
 *  8 index u64            from 1
 * 16 term u32             from 1
 * 20 kind u8, 21 format version u8 (1), 22 flags u16 (only in compacted files)
 * 24 baseOffset u64       first of the range; for control entries the offset the next record will get
 * 32 offsetCount u32      size of the offset range, which a sparse batch does not fill; 0 for control entries
 * 36 payloadChecksum u32  CRC32C, DATA: over payload bytes 21 to the end, which is the batch's own CRC;
 *                         else over all of it
 * 40 appendTimeMs i64     stamped by the leader, decreasing only after a wrong clock
 * 48 maxTimestampMs i64   largest record timestamp; -1 for control entries
 * 56 reserved u64
 * 64 payload              DATA: one Kafka RecordBatch v2, CONFIGURATION: {@link Configuration#encode},
 *                         else kind-specific
 * </pre>
 *
 * The header is verified on its own, so a scan can skip a corrupt payload and no length is trusted before it is
 * checked. The first 21 bytes of a DATA payload are outside the batch's CRC, but each of them repeats a header field
 * (base offset, length, leader epoch = term, magic 2, CRC) and is compared with it: every bit of a frame is covered,
 * and no payload byte is hashed twice. Reserved bytes are 0.
 */
public final class EntryFrame {
    public static final int HEADER_BYTES = 64;

    /** Format limit, above every configurable batch limit; bounds a reader's allocation for one entry. */
    public static final int MAX_FRAME_BYTES = 80 << 20;

    /** Bytes of a RecordBatch v2 before its first record. */
    public static final int BATCH_HEADER_BYTES = 61;

    static final long NO_TIMESTAMP = -1;
    static final byte FORMAT_VERSION = 1;

    static final int LENGTH_AT = 0;
    static final int HEADER_CHECKSUM_AT = 4;
    static final int INDEX_AT = 8;
    static final int TERM_AT = 16;
    static final int KIND_AT = 20;
    static final int VERSION_AT = 21;
    static final int FLAGS_AT = 22;
    static final int BASE_OFFSET_AT = 24;
    static final int OFFSET_COUNT_AT = 32;
    static final int PAYLOAD_CHECKSUM_AT = 36;
    static final int APPEND_TIME_AT = 40;
    static final int MAX_TIMESTAMP_AT = 48;
    static final int RESERVED_LONG_AT = 56;

    /** The only flag. */
    static final int ABORTED = 1;

    private static final int BATCH_BASE_OFFSET_AT = 0;
    private static final int BATCH_LENGTH_AT = 8;
    /** The batch length field does not count itself and the base offset. */
    private static final int BATCH_LENGTH_EXCLUDES = 12;

    private static final int BATCH_EPOCH_AT = 12;
    private static final int BATCH_MAGIC_AT = 16;
    private static final int BATCH_CRC_AT = 17;
    private static final int BATCH_CRC_FROM = 21;
    private static final int BATCH_ATTRIBUTES_AT = 21;
    private static final int BATCH_TRANSACTIONAL = 0x10;
    private static final int BATCH_LAST_OFFSET_DELTA_AT = 23;
    private static final int BATCH_PRODUCER_ID_AT = 43;
    private static final int BATCH_RECORD_COUNT_AT = 57;
    private static final byte BATCH_MAGIC = 2;

    /** The position in the frame of a data entry from which on the payload's checksum covers all bytes. */
    public static final int BATCH_CHECKSUM_FROM = HEADER_BYTES + BATCH_CRC_FROM;

    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private EntryFrame() {}

    /**
     * Encodes a data entry. Copies the batch once and sets the base offset (payload byte 0) and leader epoch (byte 12),
     * which its CRC does not cover. The CRC is reused, so the caller must have verified it.
     *
     * @param batch exactly one batch from position to limit; its position is unchanged
     * @throws IllegalArgumentException if the batch's length, magic or offset range is inconsistent
     */
    public static Entry data(
            long index,
            int term,
            long baseOffset,
            int offsetCount,
            long appendTimeMs,
            long maxTimestampMs,
            ByteBuffer batch) {
        int batchBytes = batch.remaining();
        if (batchBytes < BATCH_HEADER_BYTES || batchBytes > MAX_FRAME_BYTES - HEADER_BYTES) {
            throw new IllegalArgumentException("invalid batch size: " + batchBytes + " bytes");
        }
        byte[] frame = new byte[HEADER_BYTES + batchBytes];
        batch.get(batch.position(), frame, HEADER_BYTES, batchBytes);
        LONG.set(frame, HEADER_BYTES + BATCH_BASE_OFFSET_AT, baseOffset);
        INT.set(frame, HEADER_BYTES + BATCH_EPOCH_AT, term);
        int crc = (int) INT.get(frame, HEADER_BYTES + BATCH_CRC_AT);
        EntryHeader header = new EntryHeader(
                frame.length, index, term, EntryKind.DATA, baseOffset, offsetCount, crc, appendTimeMs, maxTimestampMs);
        putHeader(frame, header);
        String mismatch = batchMismatch(header, ByteBuffer.wrap(frame), HEADER_BYTES);
        if (mismatch != null) {
            throw new IllegalArgumentException("batch for entry " + index + ": " + mismatch);
        }
        return new Entry(index, term, EntryKind.DATA, frame, null);
    }

    /** Encodes a data entry whose batch has no records, and covers {@code count} offsets. */
    public static Entry gap(long index, int term, long baseOffset, int count, long appendTimeMs) {
        ByteBuffer batch = ByteBuffer.allocate(BATCH_HEADER_BYTES)
                .putInt(BATCH_LENGTH_AT, BATCH_HEADER_BYTES - BATCH_LENGTH_EXCLUDES)
                .put(BATCH_MAGIC_AT, BATCH_MAGIC)
                .putInt(BATCH_LAST_OFFSET_DELTA_AT, count - 1);
        // The timestamps and the producer's id, epoch and sequence are all -1.
        Arrays.fill(batch.array(), BATCH_LAST_OFFSET_DELTA_AT + Integer.BYTES, BATCH_RECORD_COUNT_AT, (byte) -1);
        batch.putInt(BATCH_CRC_AT, checksum(batch, BATCH_CRC_FROM, BATCH_HEADER_BYTES - BATCH_CRC_FROM));
        return data(index, term, baseOffset, count, appendTimeMs, NO_TIMESTAMP, batch);
    }

    /**
     * Encodes a control entry; {@code nextOffset} is the offset the next record will get.
     *
     * @throws IllegalArgumentException for a data entry or a malformed configuration
     */
    public static Entry control(
            EntryKind kind, long index, int term, long nextOffset, long appendTimeMs, byte[] payload) {
        if (kind == EntryKind.DATA || payload.length > MAX_FRAME_BYTES - HEADER_BYTES) {
            throw new IllegalArgumentException(
                    kind + " entry with " + payload.length + " bytes is not a valid control entry");
        }
        byte[] frame = new byte[HEADER_BYTES + payload.length];
        System.arraycopy(payload, 0, frame, HEADER_BYTES, payload.length);
        int crc = checksum(ByteBuffer.wrap(frame), HEADER_BYTES, payload.length);
        putHeader(
                frame,
                new EntryHeader(frame.length, index, term, kind, nextOffset, 0, crc, appendTimeMs, NO_TIMESTAMP));
        return new Entry(index, term, kind, frame, configuration(kind, frame));
    }

    /**
     * Reads the next entry and verifies its lengths, checksums, kind and configuration. Never allocates more than
     * {@code in} holds.
     *
     * @throws CorruptEntryException if verification fails; {@code in}'s position is then undefined
     */
    public static Entry decode(ByteBuffer in) throws CorruptEntryException {
        EntryHeader header = EntryHeader.read(in, in.position());
        if (header.lengthBytes() > in.remaining()) {
            throw new CorruptEntryException("entry " + header.index() + " is truncated: " + in.remaining() + " of "
                    + header.lengthBytes() + " bytes");
        }
        byte[] frame = new byte[header.lengthBytes()];
        in.get(frame);
        return verified(header, frame);
    }

    /** Like {@link #decode}, but wraps the array without copying; it must not be modified afterwards. */
    public static Entry ofFrame(byte[] frame) throws CorruptEntryException {
        EntryHeader header = EntryHeader.read(ByteBuffer.wrap(frame), 0);
        if (header.lengthBytes() != frame.length) {
            throw new CorruptEntryException("entry " + header.index() + " claims " + header.lengthBytes() + " bytes in "
                    + frame.length + " bytes");
        }
        return verified(header, frame);
    }

    /** The header of an in-memory entry, which was verified on creation. */
    public static EntryHeader header(Entry entry) {
        return new EntryHeader(
                entry.frame().length,
                entry.index(),
                entry.term(),
                entry.kind(),
                baseOffset(entry),
                offsetCount(entry),
                payloadChecksum(entry),
                appendTimeMs(entry),
                maxTimestampMs(entry));
    }

    public static long baseOffset(Entry entry) {
        return (long) LONG.get(entry.frame(), BASE_OFFSET_AT);
    }

    /** The offset after the entry's range. */
    public static long nextOffset(Entry entry) {
        return baseOffset(entry) + offsetCount(entry);
    }

    public static int offsetCount(Entry entry) {
        return (int) INT.get(entry.frame(), OFFSET_COUNT_AT);
    }

    /** The number of records: 0 for a control entry, and below {@link #offsetCount} for a sparse batch. */
    public static int recordCount(Entry entry) {
        return entry.kind() == EntryKind.DATA ? (int) INT.get(entry.frame(), HEADER_BYTES + BATCH_RECORD_COUNT_AT) : 0;
    }

    static int recordCount(ByteBuffer batch) {
        return batch.getInt(BATCH_RECORD_COUNT_AT);
    }

    /** Returns -1 for a batch outside a transaction. */
    static long transactionalProducerId(ByteBuffer batch) {
        boolean isTransactional = (batch.getShort(BATCH_ATTRIBUTES_AT) & BATCH_TRANSACTIONAL) != 0;
        return isTransactional ? batch.getLong(BATCH_PRODUCER_ID_AT) : -1;
    }

    public static long appendTimeMs(Entry entry) {
        return (long) LONG.get(entry.frame(), APPEND_TIME_AT);
    }

    public static long maxTimestampMs(Entry entry) {
        return (long) LONG.get(entry.frame(), MAX_TIMESTAMP_AT);
    }

    /** The position in the frame from which on {@link #payloadChecksum} covers all bytes. */
    public static int payloadChecksumFrom(Entry entry) {
        return entry.kind() == EntryKind.DATA ? BATCH_CHECKSUM_FROM : HEADER_BYTES;
    }

    public static int payloadChecksum(Entry entry) {
        return (int) INT.get(entry.frame(), PAYLOAD_CHECKSUM_AT);
    }

    /** The payload, read-only, without copying. */
    public static ByteBuffer payload(Entry entry) {
        return sharedPayload(entry).asReadOnlyBuffer();
    }

    /**
     * A view of the payload in the entry's own array; callers must not modify it. For outgoing messages: protobuf
     * passes an array through, but copies a read-only buffer in 4 KiB chunks.
     */
    public static ByteBuffer sharedPayload(Entry entry) {
        byte[] frame = entry.frame();
        return ByteBuffer.wrap(frame, HEADER_BYTES, frame.length - HEADER_BYTES).slice();
    }

    /**
     * Verifies a payload against its header, which was verified before.
     *
     * @param frameAt where in the array the frame begins
     */
    public static void verifyPayload(EntryHeader header, ByteBuffer bytes, int frameAt) throws CorruptEntryException {
        int from = header.kind() == EntryKind.DATA ? BATCH_CHECKSUM_FROM : HEADER_BYTES;
        verifyPayload(header, bytes, frameAt, checksum(bytes, frameAt + from, header.lengthBytes() - from));
    }

    /**
     * Verifies a payload whose checksum the caller has computed, for a batch from {@link #BATCH_CHECKSUM_FROM} on.
     *
     * @param bytes need not extend beyond the header of the batch
     */
    public static void verifyPayload(EntryHeader header, ByteBuffer bytes, int frameAt, int checksum)
            throws CorruptEntryException {
        if (checksum != header.payloadChecksum()) {
            throw new CorruptEntryException("payload of entry " + header.index() + " does not match its checksum");
        }
        String mismatch = header.kind() == EntryKind.DATA ? batchMismatch(header, bytes, frameAt + HEADER_BYTES) : null;
        if (mismatch != null) {
            throw new CorruptEntryException("batch of entry " + header.index() + ": " + mismatch);
        }
    }

    private static Entry verified(EntryHeader header, byte[] frame) throws CorruptEntryException {
        verifyPayload(header, ByteBuffer.wrap(frame), 0);
        EntryKind kind = header.kind();
        try {
            return new Entry(header.index(), header.term(), kind, frame, configuration(kind, frame));
        } catch (IllegalArgumentException malformed) {
            throw new CorruptEntryException("configuration of entry " + header.index() + ": " + malformed.getMessage());
        }
    }

    static void putHeader(byte[] frame, EntryHeader header) {
        INT.set(frame, LENGTH_AT, header.lengthBytes());
        LONG.set(frame, INDEX_AT, header.index());
        INT.set(frame, TERM_AT, header.term());
        frame[KIND_AT] = (byte) header.kind().code();
        frame[VERSION_AT] = FORMAT_VERSION;
        frame[FLAGS_AT + 1] = (byte) (header.isAborted() ? ABORTED : 0);
        LONG.set(frame, BASE_OFFSET_AT, header.baseOffset());
        INT.set(frame, OFFSET_COUNT_AT, header.offsetCount());
        INT.set(frame, PAYLOAD_CHECKSUM_AT, header.payloadChecksum());
        LONG.set(frame, APPEND_TIME_AT, header.appendTimeMs());
        LONG.set(frame, MAX_TIMESTAMP_AT, header.maxTimestampMs());
        CRC32C crc = new CRC32C();
        crc.update(frame, LENGTH_AT, 4);
        crc.update(frame, INDEX_AT, HEADER_BYTES - INDEX_AT);
        INT.set(frame, HEADER_CHECKSUM_AT, (int) crc.getValue());
        try {
            header.checkRanges();
        } catch (CorruptEntryException outOfRange) {
            throw new IllegalArgumentException(outOfRange.getMessage(), outOfRange);
        }
    }

    /** Describes how the batch at {@code at} contradicts the entry header, or returns null. */
    private static @Nullable String batchMismatch(EntryHeader header, ByteBuffer bytes, int at) {
        int payloadBytes = header.lengthBytes() - HEADER_BYTES;
        int batchLength = bytes.getInt(at + BATCH_LENGTH_AT);
        if (batchLength != payloadBytes - BATCH_LENGTH_EXCLUDES) {
            return "claims a length of " + batchLength + " in " + payloadBytes + " bytes";
        }
        byte magic = bytes.get(at + BATCH_MAGIC_AT);
        if (magic != BATCH_MAGIC) {
            return "has the unknown magic " + magic;
        }
        if (bytes.getInt(at + BATCH_CRC_AT) != header.payloadChecksum()) {
            return "CRC differs from the entry header's";
        }
        long baseOffset = bytes.getLong(at + BATCH_BASE_OFFSET_AT);
        int epoch = bytes.getInt(at + BATCH_EPOCH_AT);
        if (baseOffset != header.baseOffset() || epoch != header.term()) {
            return "has base offset " + baseOffset + " and leader epoch " + epoch + ", not those of the entry's header";
        }
        int claimed = header.offsetCount();
        int records = bytes.getInt(at + BATCH_RECORD_COUNT_AT);
        int lastOffsetDelta = bytes.getInt(at + BATCH_LAST_OFFSET_DELTA_AT);
        if ((header.isGap() ? records != 0 : records < 1) || records > claimed || lastOffsetDelta != claimed - 1) {
            return "has " + records + " records up to offset delta " + lastOffsetDelta + ", its entry's header claims "
                    + claimed;
        }
        return null;
    }

    private static @Nullable Configuration configuration(EntryKind kind, byte[] frame) {
        return kind == EntryKind.CONFIGURATION
                ? Configuration.decode(ByteBuffer.wrap(frame, HEADER_BYTES, frame.length - HEADER_BYTES))
                : null;
    }

    private static int checksum(ByteBuffer bytes, int from, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.slice(from, length));
        return (int) crc.getValue();
    }
}
