package dev.balsa.raft.runtime;

import dev.balsa.raft.core.EntryFactory;
import dev.balsa.raft.core.RaftCore;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Delivers committed entries to a group's listener, in order and exactly once. Reads them from segments if they are no
 * longer in memory, as when the listener replays the log after a restart.
 */
final class CommitDelivery {
    private static final int FAILURES_TO_HALT = 3;

    private final HostedGroup group;
    private final RaftCore core;
    private final BlockingIo reads;
    private final int readBytes;

    private final EntryFactory entries;
    private long deliveredIndex;
    private long targetIndex;
    private boolean isReading;
    private boolean isWaiting;
    private boolean isPaused;
    private int generation;
    private int consecutiveFailures;
    private Configuration configuration;
    private long configurationIndex;
    private @Nullable SnapshotMetadata appliedSnapshot;

    CommitDelivery(
            HostedGroup group,
            RaftCore core,
            BlockingIo reads,
            int readBytes,
            EntryFactory entries,
            AppliedPosition applied) {
        this.group = group;
        this.core = core;
        this.reads = reads;
        this.readBytes = readBytes;
        this.entries = entries;
        this.deliveredIndex = applied.index();
        this.configuration = applied.configuration();
        this.configurationIndex = applied.configurationIndex();
    }

    /** Snapshot metadata for the last delivered entry. Null while paused or before the first delivery. */
    @Nullable
    SnapshotMetadata appliedSnapshot() {
        return isPaused ? null : appliedSnapshot;
    }

    long deliveredIndex() {
        return deliveredIndex;
    }

    /** Whether nothing is left to deliver or to retry. */
    boolean isIdle() {
        return !isPaused && deliveredIndex >= targetIndex;
    }

    /** Suspends delivery until {@link #resetTo} and discards any in-flight read. */
    void pause() {
        isPaused = true;
        generation++;
        isReading = false;
    }

    /** Resumes delivery after the listener has installed this snapshot. */
    void resetTo(SnapshotMetadata snapshot) {
        isPaused = false;
        deliveredIndex = snapshot.id().index();
        configuration = snapshot.configuration();
        configurationIndex = snapshot.configurationIndex();
        appliedSnapshot = snapshot;
        run();
    }

    /** @param index everything up to here is committed and durable */
    void advanceTo(long index) {
        targetIndex = Math.max(targetIndex, index);
        run();
    }

    /** Delivers pending entries. Also retries a rejected or failed read. */
    void run() {
        while (!isPaused && !isReading && deliveredIndex < targetIndex && group.isRunning()) {
            long from = deliveredIndex + 1;
            if (from >= core.firstIndexInMemory()) {
                deliver(core.entries(from, targetIndex));
            } else if (startRead(from)) {
                isReading = true;
                group.onReadStarted();
            } else {
                awaitCapacity();
                return;
            }
        }
    }

    private void awaitCapacity() {
        if (!isWaiting) {
            isWaiting = true;
            reads.whenAvailable(group.id(), () -> {
                isWaiting = false;
                run();
            });
        }
    }

    private boolean startRead(long fromIndex) {
        int started = generation;
        return reads.submitRead(group.log(), fromIndex, readBytes, (read, failure) -> {
            group.onReadCompleted();
            if (started == generation) {
                isReading = false;
                onReadCompleted(read, failure);
            }
        });
    }

    private void onReadCompleted(List<Entry> read, @Nullable IOException failure) {
        if (!group.isRunning()) {
            return;
        }
        if (failure == null) {
            consecutiveFailures = 0;
            deliver(upToTarget(read));
            run();
        } else if (group.log().diskState().isCorrupt()) {
            // The segment is being repaired from a peer. Retry on the next tick.
            consecutiveFailures = 0;
        } else if (++consecutiveFailures >= FAILURES_TO_HALT) {
            group.fail("committed entries from " + (deliveredIndex + 1) + " on cannot be read", failure);
        }
    }

    /** Segments may hold more than this core already knows to be committed. */
    private List<Entry> upToTarget(List<Entry> read) {
        long count = Math.min(read.size(), targetIndex - deliveredIndex);
        return read.subList(0, (int) count);
    }

    private void deliver(List<Entry> committed) {
        if (committed.isEmpty()) {
            return;
        }
        // Advance before calling the listener, so that no entry is ever delivered twice.
        Entry last = committed.getLast();
        deliveredIndex = last.index();
        for (Entry entry : committed) {
            Configuration changed = entry.configuration();
            if (changed != null) {
                configuration = changed;
                configurationIndex = entry.index();
            }
        }
        appliedSnapshot =
                new SnapshotMetadata(last.id(), configurationIndex, configuration, entries.snapshotContext(last));
        group.deliver(committed);
    }
}
