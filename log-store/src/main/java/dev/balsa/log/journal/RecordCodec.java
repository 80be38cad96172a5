package dev.balsa.log.journal;

import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.EntryHeader;
import dev.balsa.log.journal.JournalRecord.Checkpoint;
import dev.balsa.log.journal.JournalRecord.CommitHint;
import dev.balsa.log.journal.JournalRecord.DirectEntries;
import dev.balsa.log.journal.JournalRecord.Entries;
import dev.balsa.log.journal.JournalRecord.GroupCreated;
import dev.balsa.log.journal.JournalRecord.GroupDropped;
import dev.balsa.log.journal.JournalRecord.GroupState;
import dev.balsa.log.journal.JournalRecord.HardStateSet;
import dev.balsa.log.journal.JournalRecord.LogReset;
import dev.balsa.log.journal.JournalRecord.Truncated;
import dev.balsa.log.segment.EntryRefs;
import dev.balsa.log.segment.LogPrefix;
import dev.balsa.log.segment.SegmentPosition;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.HardState;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes journal records, big-endian. Each starts with 16 bytes: total length u32, type u8, three reserved bytes,
 * group u64. The type constants document the bodies.
 */
final class RecordCodec {
    static final int HEADER_BYTES = 16;

    /** ownCount u32, previousCount u32, the ids of the groups in this frame, the ids of those in the frame before. */
    static final int GROUPS = 1;
    /** {@link DescriptorCodec#putHardState}. */
    static final int HARD_STATE = 2;
    /** count u32, reserved u32, then the entries in {@link EntryFrame} format. */
    static final int ENTRIES = 3;
    /** fromIndex u64. */
    static final int TRUNCATED = 4;
    /** commitIndex u64. */
    static final int COMMIT_HINT = 5;
    /** {@link DescriptorCodec#putDescriptor}. */
    static final int GROUP_CREATED = 6;
    /** No body. */
    static final int GROUP_DROPPED = 7;
    /**
     * sinceLsn u64, commitHint u64, segmentNumber i64, filePosition u64, lastKind u8, three reserved bytes, the log
     * prefix at that position as in {@link #LOG_RESET}, hard state, descriptor.
     */
    static final int GROUP_STATE = 8;
    /** liveLsn u64, groupCount u32, reserved u32. */
    static final int CHECKPOINT = 9;
    /** Length u32 and {@link LogPrefix#encode}, hard state, descriptor. */
    static final int LOG_RESET = 10;
    /**
     * segmentNumber u64, position u64, count u32, reserved u32, then the entry headers in {@link EntryFrame}
     * format.
     */
    static final int DIRECT_ENTRIES = 11;

    private static final int ENTRIES_FIXED_BYTES = HEADER_BYTES + 8;
    private static final int DIRECT_FIXED_BYTES = HEADER_BYTES + 24;
    private static final int GROUPS_FIXED_BYTES = HEADER_BYTES + 8;
    private static final int STATE_FIXED_BYTES = HEADER_BYTES + 4 * 8 + 4;

    private RecordCodec() {}

    /** Receives encoded bytes in order. */
    @FunctionalInterface
    interface Sink {
        void put(byte[] bytes, int from, int length) throws IOException;
    }

    static int groupsSize(int own, int previous) {
        return GROUPS_FIXED_BYTES + 8 * (own + previous);
    }

    static byte[] encodeGroups(long[] own, long[] previous) {
        ByteBuffer out = ByteBuffer.allocate(groupsSize(own.length, previous.length));
        header(out, out.capacity(), GROUPS, RaftGroupId.METADATA);
        out.putInt(own.length).putInt(previous.length);
        for (long group : own) {
            out.putLong(group);
        }
        for (long group : previous) {
            out.putLong(group);
        }
        return out.array();
    }

    static int size(JournalRecord record) {
        return switch (record) {
            case HardStateSet set -> HEADER_BYTES + DescriptorCodec.hardStateSize(set.state());
            case Entries entries -> entriesSize(entries.entries());
            case DirectEntries entries ->
                DIRECT_FIXED_BYTES + entries.refs().headers().size() * EntryFrame.HEADER_BYTES;
            case Truncated ignored -> HEADER_BYTES + 8;
            case CommitHint ignored -> HEADER_BYTES + 8;
            case GroupCreated created -> HEADER_BYTES + DescriptorCodec.descriptorSize(created.descriptor());
            case GroupDropped ignored -> HEADER_BYTES;
            case GroupState state ->
                STATE_FIXED_BYTES
                        + prefixSize(state.position().prefix())
                        + DescriptorCodec.hardStateSize(state.hardState())
                        + DescriptorCodec.descriptorSize(state.descriptor());
            case LogReset reset ->
                HEADER_BYTES
                        + prefixSize(reset.prefix())
                        + DescriptorCodec.hardStateSize(reset.hardState())
                        + DescriptorCodec.descriptorSize(reset.descriptor());
            case Checkpoint ignored -> HEADER_BYTES + 16;
        };
    }

    private static int prefixSize(LogPrefix prefix) {
        return 4 + prefix.encode().length;
    }

    private static int entriesSize(List<Entry> entries) {
        int size = ENTRIES_FIXED_BYTES;
        for (Entry entry : entries) {
            size += entry.sizeBytes();
        }
        return size;
    }

    static void encode(JournalRecord record, Sink sink) throws IOException {
        if (!(record instanceof Entries entries)) {
            byte[] bytes = encodeSmall(record);
            sink.put(bytes, 0, bytes.length);
            return;
        }
        ByteBuffer head = ByteBuffer.allocate(ENTRIES_FIXED_BYTES);
        header(head, size(record), ENTRIES, record.group());
        head.putInt(entries.entries().size());
        sink.put(head.array(), 0, ENTRIES_FIXED_BYTES);
        for (Entry entry : entries.entries()) {
            sink.put(entry.frame(), 0, entry.sizeBytes());
        }
    }

    private static byte[] encodeSmall(JournalRecord record) {
        ByteBuffer out = ByteBuffer.allocate(size(record));
        header(out, out.capacity(), type(record), record.group());
        switch (record) {
            case HardStateSet set -> DescriptorCodec.putHardState(out, set.state());
            case DirectEntries entries -> putRefs(out, entries.refs());
            case Truncated truncated -> out.putLong(truncated.fromIndex());
            case CommitHint hint -> out.putLong(hint.commitIndex());
            case GroupCreated created -> DescriptorCodec.putDescriptor(out, created.descriptor());
            case GroupDropped ignored -> {}
            case GroupState state -> putState(out, state);
            case LogReset reset -> putReset(out, reset);
            case Checkpoint checkpoint -> out.putLong(checkpoint.liveLsn()).putInt(checkpoint.groupCount());
            case Entries ignored -> throw new IllegalArgumentException("entries are written one by one");
        }
        return out.array();
    }

    private static int type(JournalRecord record) {
        return switch (record) {
            case HardStateSet ignored -> HARD_STATE;
            case Entries ignored -> ENTRIES;
            case DirectEntries ignored -> DIRECT_ENTRIES;
            case Truncated ignored -> TRUNCATED;
            case CommitHint ignored -> COMMIT_HINT;
            case GroupCreated ignored -> GROUP_CREATED;
            case GroupDropped ignored -> GROUP_DROPPED;
            case GroupState ignored -> GROUP_STATE;
            case LogReset ignored -> LOG_RESET;
            case Checkpoint ignored -> CHECKPOINT;
        };
    }

    private static void header(ByteBuffer out, int size, int type, RaftGroupId group) {
        out.putInt(size).putInt(type << 24).putLong(group.value());
    }

    private static void putRefs(ByteBuffer out, EntryRefs refs) {
        out.putLong(refs.segmentNumber()).putLong(refs.position());
        out.putInt(refs.headers().size()).putInt(0);
        for (EntryHeader header : refs.headers()) {
            out.put(header.encode());
        }
    }

    private static EntryRefs readRefs(ByteBuffer in) throws CorruptEntryException {
        long segmentNumber = in.getLong();
        long position = in.getLong();
        int count = in.getInt();
        in.getInt();
        List<EntryHeader> headers = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            headers.add(EntryHeader.read(in.slice(in.position(), EntryFrame.HEADER_BYTES), 0));
            in.position(in.position() + EntryFrame.HEADER_BYTES);
        }
        return new EntryRefs(segmentNumber, position, headers);
    }

    private static void putState(ByteBuffer out, GroupState state) {
        SegmentPosition position = state.position();
        out.putLong(state.sinceLsn()).putLong(state.commitHint());
        out.putLong(position.segmentNumber()).putLong(position.filePosition());
        out.putInt(position.lastKind() << 24);
        putPrefix(out, position.prefix());
        DescriptorCodec.putHardState(out, state.hardState());
        DescriptorCodec.putDescriptor(out, state.descriptor());
    }

    private static void putReset(ByteBuffer out, LogReset reset) {
        putPrefix(out, reset.prefix());
        DescriptorCodec.putHardState(out, reset.hardState());
        DescriptorCodec.putDescriptor(out, reset.descriptor());
    }

    private static void putPrefix(ByteBuffer out, LogPrefix prefix) {
        byte[] encoded = prefix.encode();
        out.putInt(encoded.length).put(encoded);
    }

    private static LogPrefix readPrefix(ByteBuffer in) {
        int length = in.getInt();
        if (length < 0 || length > in.remaining()) {
            throw new IllegalArgumentException(
                    "log prefix claims " + length + " bytes, " + in.remaining() + " are left");
        }
        LogPrefix prefix = LogPrefix.decode(in.slice(in.position(), length));
        in.position(in.position() + length);
        return prefix;
    }

    private static LogReset readReset(RaftGroupId group, ByteBuffer in) {
        LogPrefix prefix = readPrefix(in);
        HardState hardState = DescriptorCodec.readHardState(in);
        return new LogReset(DescriptorCodec.readDescriptor(group, in), hardState, prefix);
    }

    /**
     * Decodes the group ids of this frame ({@code own}) or the previous one from the start of a body; null if
     * malformed.
     */
    static long @Nullable [] decodeGroups(ByteBuffer body, boolean own) {
        if (body.remaining() < GROUPS_FIXED_BYTES) {
            return null;
        }
        int at = body.position();
        int ownCount = body.getInt(at + HEADER_BYTES);
        int previousCount = body.getInt(at + HEADER_BYTES + 4);
        int first = own ? 0 : ownCount;
        int count = own ? ownCount : previousCount;
        if (body.get(at + 4) != GROUPS
                || ownCount < 0
                || previousCount < 0
                || GROUPS_FIXED_BYTES + 8L * ((long) first + count) > body.remaining()) {
            return null;
        }
        long[] groups = new long[count];
        for (int i = 0; i < count; i++) {
            groups[i] = body.getLong(at + GROUPS_FIXED_BYTES + 8 * (first + i));
        }
        return groups;
    }

    /**
     * Decodes all records of a body except the group list. Lengths are checked before use.
     *
     * @throws CorruptEntryException if the body is malformed
     */
    static List<JournalRecord> decode(ByteBuffer body) throws CorruptEntryException {
        List<JournalRecord> records = new ArrayList<>();
        while (body.hasRemaining()) {
            int length = body.remaining() < HEADER_BYTES ? 0 : body.getInt(body.position());
            if (length < HEADER_BYTES || length > body.remaining()) {
                throw new CorruptEntryException(
                        "journal record claims " + length + " bytes, " + body.remaining() + " are left");
            }
            ByteBuffer bytes = body.slice(body.position(), length);
            body.position(body.position() + length);
            int type = bytes.get(4);
            if (type != GROUPS) {
                records.add(decodeRecord(type, bytes));
            }
        }
        return records;
    }

    private static JournalRecord decodeRecord(int type, ByteBuffer bytes) throws CorruptEntryException {
        try {
            RaftGroupId group = new RaftGroupId(bytes.getLong(8));
            ByteBuffer in = bytes.position(HEADER_BYTES);
            return switch (type) {
                case HARD_STATE -> new HardStateSet(group, DescriptorCodec.readHardState(in));
                case ENTRIES -> new Entries(group, readEntries(in));
                case DIRECT_ENTRIES -> new DirectEntries(group, readRefs(in));
                case TRUNCATED -> new Truncated(group, in.getLong());
                case COMMIT_HINT -> new CommitHint(group, in.getLong());
                case GROUP_CREATED -> new GroupCreated(DescriptorCodec.readDescriptor(group, in));
                case GROUP_DROPPED -> new GroupDropped(group);
                case GROUP_STATE -> readState(group, in);
                case LOG_RESET -> readReset(group, in);
                case CHECKPOINT -> new Checkpoint(in.getLong(), in.getInt());
                default ->
                    throw new CorruptEntryException(
                            "journal record has the unknown type " + type + "; it was written by a newer version");
            };
        } catch (BufferUnderflowException | IllegalArgumentException e) {
            throw new CorruptEntryException("journal record of type " + type + " is malformed: " + e.getMessage());
        }
    }

    private static List<Entry> readEntries(ByteBuffer in) throws CorruptEntryException {
        int count = in.getInt();
        in.getInt();
        List<Entry> entries = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            entries.add(EntryFrame.decode(in));
        }
        return entries;
    }

    private static GroupState readState(RaftGroupId group, ByteBuffer in) {
        long sinceLsn = in.getLong();
        long commitHint = in.getLong();
        long segmentNumber = in.getLong();
        long filePosition = in.getLong();
        int lastKind = in.getInt() >>> 24;
        SegmentPosition position = new SegmentPosition(readPrefix(in), lastKind, segmentNumber, filePosition);
        HardState hardState = DescriptorCodec.readHardState(in);
        return new GroupState(DescriptorCodec.readDescriptor(group, in), hardState, position, sinceLsn, commitHint);
    }
}
