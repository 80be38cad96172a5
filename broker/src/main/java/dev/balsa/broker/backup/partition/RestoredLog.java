package dev.balsa.broker.backup.partition;

import dev.balsa.broker.queue.state.QueuePayload;
import dev.balsa.broker.tiering.TieredPayload;
import dev.balsa.log.entry.AppendState;
import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.EntryHeader;
import dev.balsa.proto.internal.v1.PartitionBackup;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The Raft log that a backup becomes, which is the same on every replica: a snapshot at index 1, the entries of the
 * backup with new indexes, and a configuration entry. A log that lacks its last entry therefore has no voters.
 */
record RestoredLog(PartitionBackup backup, Configuration voters) {
    /** A replica with an empty log needs a snapshot, and gets the producer state with it. */
    static final EntryId BASE = new EntryId(1, 1);

    static long lastIndex(long entryCount) {
        return BASE.index() + entryCount + 1;
    }

    SnapshotMetadata snapshot() {
        AppendState context =
                new AppendState(backup.getFirstOffset(), 0, backup.getStartOffset(), backup.getSegmentBytes());
        return new SnapshotMetadata(BASE, 0, Configuration.EMPTY, context.encode());
    }

    /** Converts an index of the original log. */
    long index(long originalIndex) {
        return originalIndex - backup.getFirstIndex() + BASE.index() + 1;
    }

    /** Verifies a chunk, and returns its entries after {@code afterIndex}. Overwrites the array. */
    List<Entry> entries(byte[] chunk, long afterIndex) throws CorruptEntryException {
        List<Entry> entries = new ArrayList<>();
        ByteBuffer in = ByteBuffer.wrap(chunk);
        while (in.hasRemaining()) {
            EntryHeader header = EntryHeader.read(in, in.position());
            long index = index(header.index());
            if (index <= afterIndex) {
                in.position(in.position() + header.lengthBytes());
                continue;
            }
            in.put(in.position(), withIndex(header, index).encode());
            Entry entry = EntryFrame.decode(in);
            boolean namesOriginal = entry.kind() == EntryKind.CONFIGURATION
                    || entry.kind() == TieredPayload.KIND
                    || entry.kind() == QueuePayload.KIND;
            // As NOOP entries, those of queues would count toward retention.bytes and push out their backlog.
            EntryKind emptied = entry.kind() == QueuePayload.KIND ? QueuePayload.KIND : EntryKind.NOOP;
            entries.add(
                    namesOriginal
                            ? EntryFrame.control(
                                    emptied,
                                    index,
                                    header.term(),
                                    header.baseOffset(),
                                    header.appendTimeMs(),
                                    new byte[0])
                            : entry);
        }
        return entries;
    }

    private static EntryHeader withIndex(EntryHeader header, long index) {
        return new EntryHeader(
                header.lengthBytes(),
                index,
                header.term(),
                header.kind(),
                header.baseOffset(),
                header.offsetCount(),
                header.payloadChecksum(),
                header.appendTimeMs(),
                header.maxTimestampMs());
    }

    Entry lastEntry() {
        long index = backup.getChunksCount() == 0
                ? lastIndex(0)
                : index(backup.getChunksList().getLast().getEnd());
        return EntryFrame.control(
                EntryKind.CONFIGURATION,
                index,
                backup.getTerm(),
                backup.getEndOffset(),
                backup.getAppendTimeMs(),
                voters.encode());
    }
}
