package dev.balsa.log.checkpoint;

import dev.balsa.log.io.DiskFull;
import dev.balsa.log.io.ParallelIo;
import dev.balsa.log.journal.Journal;
import dev.balsa.log.replica.ReplicaLog;
import dev.balsa.log.replica.ReplicaRegistry;
import dev.balsa.log.schedule.BackgroundScheduler;
import dev.balsa.log.schedule.BackgroundTask;
import dev.balsa.log.segment.SegmentPosition;
import dev.balsa.log.write.ControlRequest;
import dev.balsa.log.write.GroupCommit;
import dev.balsa.log.write.SegmentWriter;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Frees journal files by checkpointing. For each group that still needs an older file, it writes committed entries to
 * segments, fsyncs them and appends the group's state to the journal. Once all states are durable, a checkpoint record
 * names the first live LSN. Older files may be reused only after that record is durable.
 *
 * <p>Runs incrementally on the background thread, so that segment writes continue.
 */
public final class Checkpointer {
    /**
     * A checkpoint aims to finish before this fraction of the initially free journal space is used, like PostgreSQL's
     * checkpoint_completion_target. While on schedule it spreads out segment fsyncs, which compete with the journal's.
     */
    private static final double COMPLETION_TARGET = 0.5;

    /** Fraction of the groups by which a checkpoint may lag its schedule. */
    private static final double LAG_TOLERANCE = 0.05;

    /** With {@link #PACE_NANOS}, at most 100 groups per second. */
    private static final int FORCES_PER_STEP = 1;

    private static final long PACE_NANOS = 10_000_000L;
    /** Maximum sequential fsyncs before yielding to other background work. */
    private static final int MAX_SEQUENTIAL_FORCES = 128;
    /**
     * Groups synced per step when behind schedule. Segment writes between steps wait for the busy file system journal
     * and need another fsync: with steps of 256, a thousand groups took twice as long.
     */
    private static final int MAX_IN_FLIGHT = 1024;

    /** A checkpoint also starts when free space falls below this multiple of the bytes written during the last one. */
    private static final int HEADROOM_FACTOR = 2;

    private final Journal journal;
    private final SegmentWriter segmentWriter;
    private final GroupCommit commit;
    private final ReplicaRegistry replicas;
    private final ParallelIo syncs;
    private final BackgroundScheduler scheduler;

    private final Deque<ReplicaLog> remaining = new ArrayDeque<>();
    private final SequencedSet<ReplicaLog> requested = new LinkedHashSet<>();
    private final List<ControlRequest> inFlight = new ArrayList<>();
    private ControlRequest.@Nullable Checkpoint sealing;
    private long boundaryLsn;
    private long activityBefore = -1;
    /** Approximate bytes copied forward by the state records in flight. */
    private long copiedBytes;

    private boolean running;
    /** The last checkpoint skipped a group for lack of disk space, so it may have freed nothing. */
    private boolean lackedSpace;

    private int groupsAtStart;
    private long freeBytesAtStart;
    private boolean writebackStarted;
    private long bytesDuringLastCheckpoint;
    private final AtomicLong completed = new AtomicLong();

    public Checkpointer(
            Journal journal,
            SegmentWriter segmentWriter,
            GroupCommit commit,
            ReplicaRegistry replicas,
            ParallelIo syncs,
            BackgroundScheduler scheduler) {
        this.journal = journal;
        this.segmentWriter = segmentWriter;
        this.commit = commit;
        this.replicas = replicas;
        this.syncs = syncs;
        this.scheduler = scheduler;
        // A restarted broker is busy catching up, so defer the first checkpoint until another file is full.
        this.boundaryLsn = journal.isLowOnSpares() ? 0 : journal.currentFirstLsn();
    }

    public long completed() {
        return completed.get();
    }

    /**
     * Runs one step.
     *
     * @return nanoseconds until the next is due; 0 for immediately, {@link Long#MAX_VALUE} to wait for a wake-up
     */
    public long step() throws IOException {
        reapCompleted();
        writeRequested();
        if (!running && !begin()) {
            return Long.MAX_VALUE;
        }
        ControlRequest.Checkpoint seal = sealing;
        if (seal != null) {
            return finish(seal) ? 0 : Long.MAX_VALUE;
        }
        boolean isUrgent = isUrgent();
        long delayNanos = isUrgent || remaining.isEmpty() ? 0 : scheduler.delayNanos(BackgroundTask.CHECKPOINT);
        if (delayNanos > 0) {
            return delayNanos;
        }
        long startNanos = scheduler.nanos();
        try {
            return checkpointNextGroups();
        } finally {
            scheduler.onStep(BackgroundTask.CHECKPOINT, startNanos, 0, isUrgent);
        }
    }

    /** Whether writes are waiting for journal space, or would be if the checkpoint took longer. */
    private boolean isUrgent() {
        return isBehindSchedule() || commit.isCongested(/* copyBytes= */ 0) || segmentWriter.isReadOnly();
    }

    private long checkpointNextGroups() throws IOException {
        int forces = 0;
        IOException full = null;
        int maxForces = FORCES_PER_STEP;
        Set<ReplicaLog> forced = Set.of();
        if (isBehindSchedule()) {
            startWriteback();
            forced = forceNext();
            maxForces = Math.max(MAX_SEQUENTIAL_FORCES, forced.size());
        }
        for (int left = remaining.size(); left > 0 && forces < maxForces && inFlight.size() < MAX_IN_FLIGHT; left--) {
            ReplicaLog group = remaining.removeFirst();
            try {
                forces += checkpointGroup(group, forced.contains(group));
            } catch (IOException failed) {
                // This group keeps its journal files; files that only other groups need are still freed.
                full = DiskFull.rethrowUnlessFull(failed);
                lackedSpace = true;
            }
        }
        if (full != null) {
            throw full;
        }
        if (!remaining.isEmpty()) {
            boolean waits = forces == 0 || inFlight.size() >= MAX_IN_FLIGHT;
            return waits ? Long.MAX_VALUE : !isBehindSchedule() ? PACE_NANOS : 0;
        }
        if (inFlight.stream().noneMatch(this::delaysSeal)) {
            seal();
        }
        return Long.MAX_VALUE;
    }

    /**
     * Starts writeback of all segments before the first fsync. Each fsync of a grown file waits for a file system
     * journal commit, and one commit covers all data that has reached the disk.
     */
    private void startWriteback() {
        if (!writebackStarted) {
            writebackStarted = true;
            remaining.stream()
                    .filter(group -> group.neededLsn() < boundaryLsn && !group.isDropped())
                    .forEach(group -> group.segments().startWriteback());
        }
    }

    /**
     * Writes the next groups' entries to segments and fsyncs them in parallel. With a thousand sequential fsyncs the
     * journal could fill up and stall all writers.
     *
     * @return the groups ready for their state record; after a disk-full error, {@link #writeState} retries
     */
    private Set<ReplicaLog> forceNext() throws IOException {
        // On a full disk every segment write is synced immediately, so groups are synced sequentially.
        int maxForces = (segmentWriter.isReadOnly() ? MAX_SEQUENTIAL_FORCES : MAX_IN_FLIGHT) - inFlight.size();
        List<ReplicaLog> next = remaining.stream()
                .filter(group -> group.neededLsn() < boundaryLsn
                        && !group.isDropped()
                        && !group.segmentState().isPaused())
                .limit(Math.max(0, maxForces))
                .toList();
        try {
            storeAndForce(next);
            // Followers learn the commit index late. An entry left in a file to be freed is copied forward with all
            // later entries, and many have arrived during the fsyncs.
            storeAndForce(next.stream()
                    .filter(group -> group.tail().firstLsn() > 0 && group.tail().firstLsn() < boundaryLsn)
                    .toList());
            return Set.copyOf(next);
        } catch (IOException failed) {
            DiskFull.rethrowUnlessFull(failed);
            return Set.of();
        }
    }

    private void storeAndForce(List<ReplicaLog> groups) throws IOException {
        for (ReplicaLog group : groups) {
            storeWhatFits(group);
        }
        forceInParallel(groups);
    }

    private void forceInParallel(List<ReplicaLog> groups) throws IOException {
        // Separate from the segments: these fsyncs need no disk space, so any error is a disk failure.
        replicas.makeDirectoriesDurable(groups, syncs);
        syncs.map(groups, log -> {
            segmentWriter.force(log);
            return log;
        });
    }

    /** Schedules a state record for one group, even if no journal file needs freeing. */
    public void request(ReplicaLog group) {
        requested.add(group);
    }

    private void writeRequested() throws IOException {
        while (!requested.isEmpty() && inFlight.size() < MAX_SEQUENTIAL_FORCES) {
            ReplicaLog group = requested.getFirst();
            if (group.segmentState().isPaused()) {
                return;
            }
            if (!group.isDropped()) {
                try {
                    writeState(group, 0, false);
                } catch (IOException failed) {
                    // Retry when there is space; move to the back so that other groups are not blocked.
                    requested.addLast(group);
                    throw DiskFull.rethrowUnlessFull(failed);
                }
            }
            requested.remove(group);
        }
    }

    private boolean isBehindSchedule() {
        double done = 1 - (double) remaining.size() / groupsAtStart;
        return journal.freeDataBytes() <= freeBytesAtStart * (1 - COMPLETION_TARGET * (done + LAG_TOLERANCE));
    }

    private boolean begin() {
        boolean isDue = journal.fill() >= Journal.CHECKPOINT_FILL
                || journal.isLowOnSpares()
                || journal.freeDataBytes() < HEADROOM_FACTOR * bytesDuringLastCheckpoint;
        long current = journal.currentFirstLsn();
        boolean isRetry = lackedSpace && !segmentWriter.isReadOnly();
        // Without a new file since the last checkpoint there is nothing more to free.
        if (!isDue || journal.liveFileCount() < 2 || (current == boundaryLsn && !isRetry)) {
            return false;
        }
        // Entries that cannot go to segments are copied forward. If they fill most of the journal, each checkpoint
        // would trigger the next.
        long activity = commit.partsDone() + segmentWriter.storedBatches();
        if (activity == activityBefore && !isRetry) {
            return false;
        }
        activityBefore = activity;
        boundaryLsn = current;
        running = true;
        lackedSpace = false;
        writebackStarted = false;
        remaining.addAll(replicas.groups());
        remaining.addAll(replicas.droppedGroups());
        groupsAtStart = remaining.size();
        freeBytesAtStart = journal.freeDataBytes();
        return true;
    }

    /** Removes completed requests and resumes segment writes for their groups. */
    private void reapCompleted() {
        for (Iterator<ControlRequest> each = inFlight.iterator(); each.hasNext(); ) {
            ControlRequest request = each.next();
            if (request.done().isDone()) {
                each.remove();
                if (request instanceof ControlRequest.State state) {
                    state.group().segmentState().resume();
                    segmentWriter.add(state.group());
                }
            }
        }
    }

    /** Writes one group's state if needed; returns the number of fsyncs. */
    private int checkpointGroup(ReplicaLog group, boolean isForced) throws IOException {
        if (group.neededLsn() >= boundaryLsn) {
            return 0;
        }
        if (group.isDropped()) {
            submit(new ControlRequest.Drop(group, new CompletableFuture<>()));
            return 0;
        }
        if (group.segmentState().isPaused()) {
            // A requested state record is in flight. It copies nothing forward, so another must follow.
            remaining.addLast(group);
            return 0;
        }
        // Idle groups need no fsync, so they are not paced.
        return writeState(group, boundaryLsn, isForced) || isForced ? 1 : 0;
    }

    /** Returns whether the group had anything to fsync. */
    private boolean writeState(ReplicaLog group, long copiedBeforeLsn, boolean isForced) throws IOException {
        // Read before the segments: a later log reset makes this state record obsolete.
        int resetCount = group.resetCount();
        // Entries that arrived since the fsync stay in the journal; storing them would need another fsync.
        if (!isForced || group.pendingReset() != null) {
            storeWhatFits(group);
        }
        if (copiedBeforeLsn > 0 && (defersCopy(group) || !hasSpaceToCopy(group))) {
            lackedSpace |= segmentWriter.isReadOnly();
            return true;
        }
        boolean needsSync = !group.segmentState().isDurable();
        replicas.makeDirectoryDurable(group);
        segmentWriter.force(group);
        SegmentPosition position = group.segmentState().committedEnd();
        group.segmentState().pauseForStateRecord();
        submit(new ControlRequest.State(group, position, copiedBeforeLsn, resetCount));
        return needsSync;
    }

    /**
     * On a full disk the remaining entries are copied forward, unless a log reset is pending: the tail then does not
     * continue the segments.
     */
    private void storeWhatFits(ReplicaLog group) throws IOException {
        try {
            segmentWriter.store(group);
        } catch (IOException failed) {
            DiskFull.rethrowUnlessFull(failed);
            segmentWriter.add(group);
            if (group.pendingReset() != null) {
                throw failed;
            }
        }
    }

    /** A large entry is usually committed by the next checkpoint, and its copy would delay all writes. */
    private boolean defersCopy(ReplicaLog group) {
        return group.tail().bytes() > journal.maxBodyBytes() && journal.hasFilesToFill() && !segmentWriter.isReadOnly();
    }

    /** On a full disk the journal cannot grow, so copied entries must fit into its existing files. */
    private boolean hasSpaceToCopy(ReplicaLog group) {
        copiedBytes = (inFlight.isEmpty() ? 0 : copiedBytes) + group.tail().bytes();
        return !segmentWriter.isReadOnly() || copiedBytes <= journal.freeBytes() / 2;
    }

    private void submit(ControlRequest request) {
        inFlight.add(request);
        commit.enqueue(request);
    }

    /** Requested state records never cease while replicas copy segments, so only those that free a file count. */
    private boolean delaysSeal(ControlRequest request) {
        return !(request instanceof ControlRequest.State state) || state.group().neededLsn() < boundaryLsn;
    }

    private void seal() {
        long liveLsn = boundaryLsn;
        int count = 0;
        for (ReplicaLog group : replicas.groups()) {
            liveLsn = Math.min(liveLsn, group.neededLsn());
            count++;
        }
        for (ReplicaLog group : replicas.droppedGroups()) {
            liveLsn = Math.min(liveLsn, group.neededLsn());
        }
        sealing = new ControlRequest.Checkpoint(liveLsn, count, new CompletableFuture<>());
        commit.enqueue(sealing);
    }

    private boolean finish(ControlRequest.Checkpoint seal) {
        if (!seal.done().isDone()) {
            return false;
        }
        sealing = null;
        running = false;
        bytesDuringLastCheckpoint = Math.max(0, freeBytesAtStart - journal.freeDataBytes());
        if (!seal.done().isCompletedExceptionally()) {
            completed.incrementAndGet();
            journal.release(seal.liveLsn());
        }
        return true;
    }
}
