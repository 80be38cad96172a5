package dev.balsa.raft.core;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.HardState;
import dev.balsa.raft.log.SnapshotChunk;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.message.RaftMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The output of {@link RaftCore#step}, comparable to etcd's {@code Ready}. A reusable buffer owned by the caller:
 * several steps of one core (an iteration) may fill it, and their writes merge into one {@link Persist}. The caller
 * must submit the write first, then send the messages, then deliver the results.
 */
public final class Effects {
    /** An outgoing message. */
    public record Send(ReplicaId to, RaftMessage message) {}

    /** Requests entries that are no longer in memory, for a lagging peer. Completed by {@link Input.EntriesRead}. */
    public record Read(ReplicaId forPeer, long session, long fromIndex, int maxBytes) {}

    /**
     * Requests the next snapshot chunk for a peer. Completed by {@link Input.SnapshotRead}.
     *
     * <p>Position 0 of a new replication session opens any snapshot at or after the log base, and ends the peer's
     * previous session. The chunks of a session belong to one snapshot and are requested in order, one at a time.
     */
    public record ReadSnapshot(ReplicaId forPeer, long session, long position, int maxBytes) {}

    /**
     * Requests that a received snapshot chunk be staged. Completed by {@link Input.SnapshotStaged}. Position 0 discards
     * earlier chunks. Staged data has no effect until a {@link Persist#snapshot} is durable.
     */
    public record StageSnapshot(long stagingId, SnapshotChunk chunk) {}

    /**
     * The result of an {@link Input.Request}. Each request gets exactly one, unless the core halts, which ends all
     * pending requests.
     */
    public sealed interface Result {
        long token();

        /** Result of {@link Input.Propose}: the entries are in the leader's log, but not yet durable or committed. */
        record Proposed(long token, long firstIndex, int term) implements Result {}

        /** Result of {@link Input.Propose}: nothing was written. */
        record Rejected(
                long token, RejectReason reason, @Nullable ReplicaId leader) implements Result {}

        /** Result of {@link Input.ReadIndex}: the read may proceed once {@code index} is applied. */
        record ReadReady(long token, long index) implements Result {}

        record ReadFailed(
                long token, RejectReason reason, @Nullable ReplicaId leader) implements Result {}

        /**
         * Result of {@link Input.Transfer}: TimeoutNow was sent and this replica has stepped down for a higher term.
         */
        record Transferred(long token, int term) implements Result {}

        /** Result of {@link Input.ChangeMembership}: effective now, but rolled back if the entry does not commit. */
        record ChangeAppended(long token, long index, int term) implements Result {}

        record ChangeRejected(long token, ChangeRejectReason reason) implements Result {}

        record TransferFailed(long token, TransferFailure reason) implements Result {}
    }

    private final List<Send> sends = new ArrayList<>();
    private final List<Read> reads = new ArrayList<>();
    private final List<ReadSnapshot> snapshotReads = new ArrayList<>();
    private final List<StageSnapshot> snapshotWrites = new ArrayList<>();
    private final List<Result> results = new ArrayList<>();
    private final List<String> marks = new ArrayList<>();

    private long persistSeq;
    private @Nullable SnapshotMetadata snapshot;
    private long truncateFrom;
    private @Nullable HardState hardState;
    private final List<Entry> entries = new ArrayList<>();
    private final List<Send> sendAfterPersist = new ArrayList<>();

    private boolean roleChanged;
    private boolean commitAdvanced;
    private @Nullable String haltReason;

    // ---- filled by the core -------------------------------------------------------------------------------------

    void send(ReplicaId to, RaftMessage message) {
        sends.add(new Send(to, message));
    }

    void read(Read read) {
        reads.add(read);
    }

    void readSnapshot(ReadSnapshot read) {
        snapshotReads.add(read);
    }

    void stage(StageSnapshot staging) {
        snapshotWrites.add(staging);
    }

    void addResult(Result result) {
        results.add(result);
    }

    /** Opens the iteration's write if it is not open yet and returns its sequence number. */
    long openPersist(LongSupplier nextSeq) {
        if (persistSeq == 0) {
            persistSeq = nextSeq.getAsLong();
        }
        return persistSeq;
    }

    void persistHardState(HardState state) {
        requireOpen();
        hardState = state;
    }

    /** Resets the log to a snapshot, discarding this iteration's earlier appends and truncations. */
    void persistSnapshot(SnapshotMetadata metadata) {
        requireOpen();
        snapshot = metadata;
        truncateFrom = 0;
        entries.clear();
    }

    /** Truncates the log, including entries of this iteration that have not been submitted to storage. */
    void persistTruncation(long fromIndex) {
        requireOpen();
        // The log in storage ends just before this iteration's first entry, so truncating at or after that entry does
        // not affect it. After a snapshot install in this iteration, storage has no entries.
        boolean reachesStorage =
                snapshot == null && (entries.isEmpty() || entries.getFirst().index() > fromIndex);
        while (!entries.isEmpty() && entries.getLast().index() >= fromIndex) {
            entries.removeLast();
        }
        if (reachesStorage) {
            truncateFrom = truncateFrom == 0 ? fromIndex : Math.min(truncateFrom, fromIndex);
        }
    }

    void persistEntry(Entry entry) {
        requireOpen();
        entries.add(entry);
    }

    void sendOncePersisted(ReplicaId to, RaftMessage message) {
        requireOpen();
        sendAfterPersist.add(new Send(to, message));
    }

    void roleChanged() {
        roleChanged = true;
    }

    void commitAdvanced() {
        commitAdvanced = true;
    }

    void halt(String reason) {
        haltReason = reason;
    }

    /** Records that a rare branch was taken. Read only by tests. */
    void mark(String name) {
        marks.add(name);
    }

    private void requireOpen() {
        if (persistSeq == 0) {
            throw new IllegalStateException("no write is open");
        }
    }

    // ---- read by the host ---------------------------------------------------------------------------------------

    /** The iteration's write, null if nothing has to be written. */
    public @Nullable Persist persist() {
        return persistSeq == 0
                ? null
                : new Persist(persistSeq, snapshot, truncateFrom, hardState, entries, sendAfterPersist);
    }

    public List<Send> sends() {
        return sends;
    }

    public List<Read> reads() {
        return reads;
    }

    public List<ReadSnapshot> snapshotReads() {
        return snapshotReads;
    }

    public List<StageSnapshot> snapshotWrites() {
        return snapshotWrites;
    }

    public List<Result> results() {
        return results;
    }

    public List<String> marks() {
        return marks;
    }

    /** Whether the role, term or known leader changed. */
    public boolean isRoleChanged() {
        return roleChanged;
    }

    public boolean isCommitAdvanced() {
        return commitAdvanced;
    }

    /** The reason the core halted in this iteration, or null. */
    public @Nullable String haltReason() {
        return haltReason;
    }

    public boolean isEmpty() {
        return sends.isEmpty()
                && reads.isEmpty()
                && snapshotReads.isEmpty()
                && snapshotWrites.isEmpty()
                && results.isEmpty()
                && marks.isEmpty()
                && persistSeq == 0
                && !roleChanged
                && !commitAdvanced
                && haltReason == null;
    }

    public void clear() {
        sends.clear();
        reads.clear();
        snapshotReads.clear();
        snapshotWrites.clear();
        results.clear();
        marks.clear();
        persistSeq = 0;
        snapshot = null;
        truncateFrom = 0;
        hardState = null;
        entries.clear();
        sendAfterPersist.clear();
        roleChanged = false;
        commitAdvanced = false;
        haltReason = null;
    }
}
