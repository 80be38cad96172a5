package dev.balsa.log.segment;

import dev.balsa.log.entry.AppendState;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.log.UnreadableEntry;
import dev.balsa.raft.membership.Configuration;
import java.nio.ByteBuffer;

/**
 * Summarizes all entries before a log position, such as the start of a segment; the storage form of Raft's snapshot
 * metadata. Holds only replicated state, so it is identical on all replicas.
 *
 * @param previous the last entry of the prefix; {@link EntryId#ZERO} if it is empty
 * @param startOffset offset of the first record after the prefix
 * @param appendTimeMs append time of {@code previous}, a lower bound for later entries; 0 if the prefix is empty
 * @param configurationIndex index of the entry that holds {@code configuration}; 0 if the initial configuration, which
 *     is not in the log, still applies
 * @param configuration as of {@code previous}; {@link Configuration#EMPTY} if {@code configurationIndex} is 0
 * @param control the control state as of {@code previous}
 */
public record LogPrefix(
        EntryId previous,
        long startOffset,
        long appendTimeMs,
        long configurationIndex,
        Configuration configuration,
        ControlState control) {
    public static final LogPrefix EMPTY = new LogPrefix(EntryId.ZERO, 0, 0, 0, Configuration.EMPTY, ControlState.NONE);

    private static final int FIXED_BYTES = 56;

    public LogPrefix {
        if (configurationIndex == 0 && !configuration.equals(Configuration.EMPTY)) {
            throw new IllegalArgumentException("an initial configuration is not part of the log: " + configuration);
        }
        if (startOffset < 0 || configurationIndex < 0 || configurationIndex > previous.index()) {
            throw new IllegalArgumentException("log prefix out of range: " + previous + ", offset " + startOffset
                    + ", configuration of index " + configurationIndex);
        }
    }

    /**
     * Converts to Raft's snapshot metadata.
     *
     * @param initial the group's initial configuration, which Raft assigns index 0
     */
    public SnapshotMetadata toSnapshotMetadata(Configuration initial) {
        Configuration effective = configurationIndex > 0 ? configuration : initial;
        if (previous.equals(EntryId.ZERO)) {
            return SnapshotMetadata.initial(effective);
        }
        return new SnapshotMetadata(previous, configurationIndex, effective, detail());
    }

    /** A placeholder for the last entry of the prefix, for use while that entry is corrupt. */
    public UnreadableEntry toUnreadableEntry() {
        return new UnreadableEntry(previous, detail());
    }

    private byte[] detail() {
        return new AppendState(startOffset, appendTimeMs, control.logStartOffset(), control.segmentBytes()).encode();
    }

    /** @throws IllegalArgumentException if the snapshot metadata is malformed */
    public static LogPrefix of(SnapshotMetadata snapshot) {
        AppendState state = AppendState.after(snapshot);
        return new LogPrefix(
                snapshot.id(),
                state.nextOffset(),
                state.appendTimeMs(),
                snapshot.configurationIndex(),
                snapshot.configurationIndex() > 0 ? snapshot.configuration() : Configuration.EMPTY,
                new ControlState(state.logStartOffset(), state.segmentBytes()));
    }

    /**
     * Encodes the prefix, big-endian: last index u64, its term u32, reserved u32, start offset u64, append time i64,
     * log start offset u64, segment bytes u64, configuration index u64, and the configuration unless that index is 0.
     */
    public byte[] encode() {
        byte[] configurationBytes = configurationIndex == 0 ? new byte[0] : configuration.encode();
        return ByteBuffer.allocate(FIXED_BYTES + configurationBytes.length)
                .putLong(previous.index())
                .putInt(previous.term())
                .putInt(0)
                .putLong(startOffset)
                .putLong(appendTimeMs)
                .putLong(control.logStartOffset())
                .putLong(control.segmentBytes())
                .putLong(configurationIndex)
                .put(configurationBytes)
                .array();
    }

    /**
     * The inverse of {@link #encode}.
     *
     * @throws IllegalArgumentException if the input is malformed or has trailing bytes
     */
    public static LogPrefix decode(ByteBuffer in) {
        if (in.remaining() < FIXED_BYTES) {
            throw new IllegalArgumentException("truncated log prefix: " + in.remaining() + " bytes");
        }
        long index = in.getLong();
        int term = in.getInt();
        in.getInt();
        long startOffset = in.getLong();
        long appendTimeMs = in.getLong();
        ControlState control = new ControlState(in.getLong(), in.getLong());
        long configurationIndex = in.getLong();
        boolean hasNoConfiguration = configurationIndex == 0 && !in.hasRemaining();
        Configuration configuration = hasNoConfiguration ? Configuration.EMPTY : Configuration.decode(in);
        if (in.hasRemaining() || index < 0 || term < 0 || (index == 0) != (term == 0)) {
            throw new IllegalArgumentException("malformed log prefix at index " + index + " and term " + term + " with "
                    + in.remaining() + " bytes left over");
        }
        return new LogPrefix(
                new EntryId(index, term), startOffset, appendTimeMs, configurationIndex, configuration, control);
    }
}
