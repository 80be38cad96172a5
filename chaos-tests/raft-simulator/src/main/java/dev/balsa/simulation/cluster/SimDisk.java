package dev.balsa.simulation.cluster;

import dev.balsa.raft.core.Persist;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.raft.log.HardState;
import dev.balsa.raft.log.RecoveredLog;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.simulation.engine.InvariantViolation;
import dev.balsa.simulation.engine.Randomness;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A simulated disk: a journal whose writes become durable in order, one fsync at a time, and segments written later. A
 * crash keeps a prefix of the unsynced writes and may tear the next one. {@link Persist} guarantees only that the hard
 * state survives if any of its entries do.
 */
public final class SimDisk {
    /** The process that uses the disk. Receives no completions after it crashes. */
    interface Owner {
        /** The durable state changed. Also called during a crash. */
        void onDiskChanged();

        /** All of these are durable, in order. */
        void onDurable(List<Persist> writes);

        void onFailed(String cause);

        void onStored(long index);

        /** Entries up to the snapshot index were deleted. */
        void onLogStartAdvanced(SnapshotMetadata snapshot);

        /** Installs the staged snapshot once the log reset is durable, and returns its state digest. */
        long installSnapshot(SnapshotMetadata snapshot);
    }

    private record Queued(Persist write, long commitIndex) {}

    private final SimContext context;
    private final Environment.Disk config;
    private final Owner owner;
    private final Randomness random;
    private final int node;

    private HardState hardState = HardState.INITIAL;
    private LogImage log;
    /** The state at the beginning of the log. */
    private long baseDigest = StateDigest.INITIAL;

    private long commitHint;

    private final ArrayDeque<Queued> queued = new ArrayDeque<>();
    private final List<Queued> syncing = new ArrayList<>();
    /** Invalidates events scheduled by earlier processes. */
    private long generation;

    private long committedIndex;
    private long storedIndex;
    private long checkpointIndex;
    private boolean storing;
    /** Invalidates in-flight segment writes when the log is reset. */
    private long storeEpoch;

    private boolean stalled;
    private boolean fsyncIsDue;
    private boolean failsNextFsync;
    private boolean failed;
    private long extraFsyncUs;
    private long extraSegmentUs;

    SimDisk(SimContext context, int node, Configuration initial, Owner owner) {
        this.context = context;
        this.config = context.environment().disk();
        this.owner = owner;
        this.log = new LogImage(SnapshotMetadata.initial(initial));
        this.node = node;
        this.random = context.stream("disk-" + node);
    }

    // ---- durable state ------------------------------------------------------------------------------------------

    public HardState hardState() {
        return hardState;
    }

    /** Entries that survive any crash from now on. */
    public LogImage log() {
        return log;
    }

    public long storedIndex() {
        return storedIndex;
    }

    // ---- used by the process ------------------------------------------------------------------------------------

    /** @param commitIndex the current commit index, journaled as a hint */
    void write(Persist write, long commitIndex) {
        if (failed) {
            return;
        }
        queued.add(new Queued(write, commitIndex));
        if (syncing.isEmpty()) {
            beginFsync();
        }
    }

    /** Entries up to here may go to segments as soon as they are durable. */
    void committed(long commitIndex) {
        committedIndex = Math.max(committedIndex, commitIndex);
        storeMore();
    }

    /** Entries in segments, at least one; empty if the range is not there or the read fails. */
    List<Entry> read(long fromIndex, int maxBytes) {
        List<Entry> entries = new ArrayList<>();
        if (random.chance(config.failedReads())) {
            context.reached(RareState.READ_FAILED);
            return entries;
        }
        long bytes = 0;
        for (long index = fromIndex; log.has(index) && index <= storedIndex; index++) {
            Entry entry = log.get(index);
            bytes += entry.sizeBytes();
            if (bytes > maxBytes && !entries.isEmpty()) {
                break;
            }
            entries.add(entry);
        }
        return entries;
    }

    long readLatencyUs() {
        return random.between(config.readMinUs(), config.readMaxUs()) + extraFsyncUs;
    }

    /** Simulates a crash, which a random prefix of the unsynced writes survives. */
    void crash() {
        loseUnsynced();
        storedIndex = random.between(checkpointIndex, storedIndex);
        checkpointIndex = storedIndex;
        committedIndex = 0;
    }

    /** Replaces the disk with an empty one. The process must be down. */
    void wipe() {
        loseUnsynced();
        hardState = HardState.INITIAL;
        log = new LogImage(SnapshotMetadata.initial(Configuration.EMPTY));
        baseDigest = StateDigest.INITIAL;
        commitHint = 0;
        storedIndex = 0;
        checkpointIndex = 0;
        committedIndex = 0;
    }

    private void loseUnsynced() {
        generation++;
        List<Queued> pending = new ArrayList<>(syncing);
        pending.addAll(queued);
        syncing.clear();
        queued.clear();
        storing = false;
        fsyncIsDue = false;
        failsNextFsync = false;
        persistRandomPrefix(pending);
    }

    /** Deletes entries up to this index, but not beyond the checkpoint: a crash may roll the segments back to it. */
    void removeUpTo(long index) {
        long last = Math.min(index, checkpointIndex);
        if (failed || last <= log.base().index()) {
            return;
        }
        baseDigest = digestAt(last);
        log.startAfter(last);
        context.reached(RareState.LOG_START_MOVED);
        context.trace().record(node, "retain", last, log.snapshot());
        owner.onLogStartAdvanced(log.snapshot());
    }

    /** The state after this entry, which must be on the disk. */
    long digestAt(long index) {
        long digest = baseDigest;
        if (context.environment().hasState()) {
            for (long at = log.base().index() + 1; at <= index; at++) {
                digest = StateDigest.after(digest, log.get(at));
            }
        }
        return digest;
    }

    RecoveredLog recover() {
        failed = false;
        List<EntryId> terms = new ArrayList<>();
        List<RecoveredLog.ConfigurationAt> configurations = new ArrayList<>();
        int term = log.base().term();
        for (long index = log.base().index() + 1; index <= log.lastIndex(); index++) {
            Entry entry = log.get(index);
            if (entry.term() != term) {
                term = entry.term();
                terms.add(new EntryId(index, term));
            }
            if (entry.kind() == EntryKind.CONFIGURATION && entry.configuration() != null) {
                configurations.add(new RecoveredLog.ConfigurationAt(index, entry.configuration()));
            }
        }
        List<Entry> tail = new ArrayList<>();
        long alsoInSegments = random.chance(0.5) ? 0 : random.between(0, 5);
        long tailFrom = Math.max(log.base().index() + 1, storedIndex - alsoInSegments);
        for (long index = tailFrom; index <= log.lastIndex(); index++) {
            tail.add(log.get(index));
        }
        return new RecoveredLog(
                hardState,
                log.snapshot(),
                terms,
                configurations,
                tail,
                log.lastIndex(),
                storedIndex,
                Math.max(commitHint, storedIndex),
                null);
    }

    // ---- faults -------------------------------------------------------------------------------------------------

    public boolean isStalled() {
        return stalled;
    }

    public void stall() {
        stalled = true;
    }

    public void unstall() {
        stalled = false;
        if (fsyncIsDue) {
            fsyncIsDue = false;
            scheduleFsyncEnd();
        }
    }

    /** Makes the next fsync fail. Its writes may or may not reach the disk. */
    public void failNextFsync() {
        failsNextFsync = true;
    }

    /** Cancels {@link #failNextFsync}. Returns false if the fsync has already failed, which halts the process. */
    public boolean cancelFsyncFailure() {
        failsNextFsync = false;
        return !failed;
    }

    /** Adds latency to every fsync and read. A negative value removes it. */
    public void slowDown(long byUs) {
        extraFsyncUs += byUs;
    }

    public void slowDownSegments(long byUs) {
        extraSegmentUs += byUs;
    }

    // ---- journal ------------------------------------------------------------------------------------------------

    private void beginFsync() {
        while (!queued.isEmpty() && syncing.size() < config.maxWritesPerFsync()) {
            syncing.add(queued.remove());
        }
        if (syncing.size() > 1) {
            context.reached(RareState.SEVERAL_WRITES_IN_ONE_FSYNC);
        }
        scheduleFsyncEnd();
    }

    private void scheduleFsyncEnd() {
        long started = generation;
        long latencyUs = random.between(config.fsyncMinUs(), config.fsyncMaxUs()) + extraFsyncUs;
        context.queue().in(latencyUs, () -> {
            if (started == generation) {
                endFsync();
            }
        });
    }

    private void endFsync() {
        if (stalled) {
            fsyncIsDue = true;
            return;
        }
        if (failsNextFsync) {
            loseUnsynced();
            failed = true;
            owner.onFailed("simulated fsync failure");
            return;
        }
        List<Persist> done = new ArrayList<>();
        for (Queued item : syncing) {
            persist(item);
            done.add(item.write);
        }
        syncing.clear();
        context.trace().count(node, "durable", done.getLast().seq());
        owner.onDiskChanged();
        owner.onDurable(done);
        storeMore();
        if (!queued.isEmpty()) {
            beginFsync();
        }
    }

    private void persist(Queued item) {
        Persist write = item.write;
        if (write.hardState() != null) {
            hardState = write.hardState();
        }
        resetLog(write.snapshot());
        truncate(write.truncateFrom());
        write.entries().forEach(log::append);
        commitHint = Math.max(commitHint, item.commitIndex);
    }

    private void resetLog(@Nullable SnapshotMetadata snapshot) {
        if (snapshot == null) {
            return;
        }
        baseDigest = owner.installSnapshot(snapshot);
        log = new LogImage(snapshot);
        storedIndex = snapshot.id().index();
        checkpointIndex = storedIndex;
        // Cancel the in-flight segment write.
        storing = false;
        storeEpoch++;
    }

    private void truncate(long fromIndex) {
        if (fromIndex > 0) {
            if (fromIndex <= storedIndex) {
                throw new InvariantViolation(
                        "segments",
                        "n" + node + " truncates from " + fromIndex + ", but the stored index is " + storedIndex);
            }
            if (log.lastIndex() >= fromIndex) {
                context.reached(RareState.TRUNCATED_ON_DISK);
            }
            log.truncateFrom(fromIndex);
        }
    }

    private void persistRandomPrefix(List<Queued> pending) {
        if (pending.isEmpty()) {
            return;
        }
        int whole = random.between(0, pending.size());
        for (Queued item : pending.subList(0, whole)) {
            persist(item);
        }
        if (whole < pending.size()) {
            context.reached(RareState.CRASH_LOST_WRITES);
            tear(pending.get(whole).write);
        }
        owner.onDiskChanged();
    }

    private void tear(Persist write) {
        int keptEntries = random.chance(0.5)
                ? 0
                : random.between(0, Math.max(0, write.entries().size() - 1));
        boolean keepsEntries = keptEntries > 0;
        HardState newState = write.hardState();
        if (newState != null && (keepsEntries || random.chance(0.5))) {
            hardState = newState;
            if (!keepsEntries && !write.entries().isEmpty()) {
                context.reached(RareState.CRASH_KEPT_HARD_STATE_ONLY);
            }
        }
        if (keepsEntries || random.chance(0.5)) {
            resetLog(write.snapshot());
            truncate(write.truncateFrom());
        } else if (write.snapshot() != null) {
            context.reached(RareState.CRASH_LOST_SNAPSHOT);
        }
        write.entries().subList(0, keptEntries).forEach(log::append);
        if (keepsEntries) {
            context.reached(RareState.CRASH_TORE_WRITE);
        }
    }

    // ---- segments -----------------------------------------------------------------------------------------------

    /**
     * The last durable index that no in-flight write truncates. Beyond it the disk holds an old leader's entries, at
     * indexes where different entries may have committed.
     */
    private long stableIndex() {
        long stable = log.lastIndex();
        for (Queued item : syncing) {
            stable = Math.min(stable, lastKept(item));
        }
        for (Queued item : queued) {
            stable = Math.min(stable, lastKept(item));
        }
        return stable;
    }

    private long lastKept(Queued item) {
        if (item.write.snapshot() != null) {
            return storedIndex;
        }
        long truncateFrom = item.write.truncateFrom();
        return truncateFrom > 0 ? truncateFrom - 1 : Long.MAX_VALUE;
    }

    private void storeMore() {
        long target = Math.min(committedIndex, stableIndex());
        if (storing || failed || target <= storedIndex) {
            return;
        }
        storing = true;
        long started = generation;
        long epoch = storeEpoch;
        long latencyUs = random.between(config.segmentMinUs(), config.segmentMaxUs()) + extraSegmentUs;
        context.queue().in(latencyUs, () -> {
            if (started == generation && epoch == storeEpoch) {
                endStore(target);
            }
        });
    }

    private void endStore(long target) {
        storing = false;
        storedIndex = target;
        if (random.chance(0.3)) {
            checkpointIndex = storedIndex;
        }
        context.trace().count(node, "stored", storedIndex);
        owner.onStored(storedIndex);
        storeMore();
    }
}
