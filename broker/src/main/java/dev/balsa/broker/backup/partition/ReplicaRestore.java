package dev.balsa.broker.backup.partition;

import dev.balsa.broker.metadata.RestoreSource;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.broker.partition.state.PartitionSnapshotCodec;
import dev.balsa.broker.partition.state.PartitionStateStore;
import dev.balsa.log.PartitionLog;
import dev.balsa.proto.internal.v1.BackupChunk;
import dev.balsa.proto.internal.v1.PartitionBackup;
import dev.balsa.proto.internal.v1.StoredObject;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Persist;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.raft.log.HardState;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Builds the log of a replica that is not running from a backup, one object at a time. It writes in the order of a
 * follower that catches up: the compacted prefix, the producer state, the snapshot, the entries. Wherever it stops,
 * either another instance or a leader can therefore continue. Not thread-safe.
 */
final class ReplicaRestore implements AutoCloseable {
    private final PartitionLog log;
    private final PartitionStateStore states;
    private final StoredObject description;
    private final Configuration voters;
    private @Nullable RestoredLog restored;
    private @Nullable PrefixRestore prefix;
    private long lastIndex;
    private int term;
    private int chunks;
    private long totalBytes;
    private long doneBytes;
    private boolean isComplete;

    ReplicaRestore(PartitionLog log, PartitionStateStore states, RestoreSource source, List<ReplicaId> voters) {
        this.log = log;
        this.states = states;
        this.description = StoredObjects.reference(source.key(), source.sizeBytes(), source.checksum());
        this.voters = Configuration.ofVoters(voters);
        this.lastIndex = log.peekRecovered().lastIndex();
        this.term = log.peekRecovered().hardState().term();
    }

    /** Whether {@link #accept} has returned the last write. */
    boolean isComplete() {
        return isComplete;
    }

    /** The size of the chunks; 0 until the description has been read. */
    long totalBytes() {
        return totalBytes;
    }

    long doneBytes() {
        return doneBytes;
    }

    /** The object that {@link #accept} needs next. */
    StoredObject nextObject() {
        if (restored == null) {
            return description;
        }
        BackupChunk chunk =
                prefix == null ? restored.backup().getChunks(chunks) : Objects.requireNonNull(prefix.nextChunk());
        return restored.backup().getObjects(chunk.getObject());
    }

    /**
     * Processes the verified content of {@link #nextObject}, which it may overwrite. Blocks on local files.
     *
     * @return a write of committed entries that the caller must append to the log, or null
     * @throws IOException after which the caller may continue with {@link #nextObject}
     */
    @Nullable
    Persist accept(byte[] content) throws IOException {
        try {
            return process(content);
        } catch (IOException | RuntimeException e) {
            close();
            throw e;
        }
    }

    private @Nullable Persist process(byte[] content) throws IOException {
        List<Entry> entries = new ArrayList<>();
        RestoredLog target = restored;
        if (target == null) {
            target = new RestoredLog(PartitionBackup.parseFrom(content), voters);
            begin(target);
        } else if (prefix != null) {
            prefix.append(content);
            doneBytes += content.length;
        } else {
            entries.addAll(target.entries(content, Math.max(lastIndex, RestoredLog.BASE.index())));
            doneBytes += content.length;
            chunks++;
        }
        if (prefix != null && prefix.nextChunk() == null) {
            prefix.commit(target.backup().getStartOffset());
            prefix = null;
        }
        if (prefix == null && chunks == target.backup().getChunksCount()) {
            entries.add(target.lastEntry());
        }
        return entries.isEmpty() ? null : write(target, entries);
    }

    /** Skips what an earlier attempt has made durable. */
    private void begin(RestoredLog target) {
        restored = target;
        PartitionBackup backup = target.backup();
        chunks = (int) backup.getChunksList().stream()
                .filter(chunk -> target.index(chunk.getEnd() - 1) <= lastIndex)
                .count();
        long prefixBytes = sizeBytes(backup, backup.getPrefix().getChunksList());
        totalBytes = prefixBytes + sizeBytes(backup, backup.getChunksList());
        doneBytes = sizeBytes(backup, backup.getChunksList().subList(0, chunks));
        if (backup.hasPrefix() && log.compacted().endOffset() == 0) {
            prefix = new PrefixRestore(log.compacted(), backup.getPrefix());
        } else {
            doneBytes += prefixBytes;
        }
    }

    private static long sizeBytes(PartitionBackup backup, List<BackupChunk> chunks) {
        return chunks.stream()
                .mapToLong(chunk -> backup.getObjects(chunk.getObject()).getSizeBytes())
                .sum();
    }

    private Persist write(RestoredLog target, List<Entry> entries) throws IOException {
        PartitionBackup backup = target.backup();
        SnapshotMetadata snapshot = null;
        if (lastIndex == 0) {
            // A replica with a malformed row could not start.
            var _ = CapturedState.decode(backup);
            states.replace(log.descriptor().group(), PartitionSnapshotCodec.decode(backup.getState()::newInput));
            snapshot = target.snapshot();
        }
        HardState hardState = term < backup.getTerm() ? new HardState(backup.getTerm(), null) : null;
        term = Math.max(term, backup.getTerm());
        lastIndex = entries.getLast().index();
        isComplete = entries.getLast().kind() == EntryKind.CONFIGURATION;
        return new Persist(/* seq= */ lastIndex, snapshot, /* truncateFrom= */ 0, hardState, entries, List.of());
    }

    /** Discards the progress that is only in memory. */
    @Override
    public void close() throws IOException {
        PrefixRestore open = prefix;
        prefix = null;
        restored = null;
        if (open != null) {
            open.close();
        }
    }
}
