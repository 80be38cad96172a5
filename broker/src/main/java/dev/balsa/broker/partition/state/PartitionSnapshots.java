package dev.balsa.broker.partition.state;

import dev.balsa.broker.coverage.RareBranch;
import dev.balsa.broker.coverage.RareBranches;
import dev.balsa.log.entry.AppendState;
import dev.balsa.log.io.DiskFull;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.SnapshotChunk;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.runtime.GroupSnapshots;
import dev.balsa.raft.runtime.SnapshotReader;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfers the state with InstallSnapshot, since the follower cannot derive it from deleted entries. The state
 * may be newer than the snapshot index: the follower skips the committed entries in between when it receives them. The
 * leader therefore needs no historical state per log start.
 */
public final class PartitionSnapshots implements GroupSnapshots {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionSnapshots.class);

    /** The compacted prefix, which is part of the snapshot but travels separately. Event loop only. */
    public interface Prefix {
        /**
         * Brings the state up to date with the prefix.
         *
         * @throws IOException if the snapshot cannot be sent at present
         */
        void prepareToSend(SnapshotMetadata snapshot) throws IOException;

        /** As {@link GroupSnapshots#fetchFiles}, for a prefix up to this offset. */
        boolean fetch(long offset, Runnable whenDurable);
    }

    private final RaftGroupId group;
    private final Prefix prefix;
    private final PartitionState partition;
    private final Supplier<PartitionState> emptyStates;
    private final PartitionStateStore store;
    private final PartitionStateSaver saver;
    private final BooleanSupplier isWithheld;
    private final RareBranches branches;
    private volatile @Nullable SavedState installed;

    /** The offset up to which the staged snapshot needs the compacted prefix, or 0. */
    private volatile long stagedPrefixOffset;

    /**
     * @param emptyStates creates a state with the same sections as {@code partition}, on any thread
     * @param isWithheld whether followers should wait for a leader with a better state
     */
    public PartitionSnapshots(
            RaftGroupId group,
            PartitionState partition,
            Supplier<PartitionState> emptyStates,
            PartitionStateStore store,
            PartitionStateSaver saver,
            Prefix prefix,
            BooleanSupplier isWithheld,
            RareBranches branches) {
        this.isWithheld = isWithheld;
        this.branches = branches;
        this.saver = saver;
        this.prefix = prefix;
        this.group = group;
        this.partition = partition;
        this.emptyStates = emptyStates;
        this.store = store;
    }

    @Override
    public boolean isAtLogStart() {
        return true;
    }

    @Override
    public SnapshotReader open(SnapshotMetadata at) throws IOException {
        long appliedIndex = partition.appliedIndex();
        if (appliedIndex < at.id().index()) {
            throw new IOException("the state is at index " + appliedIndex + ", but the log starts " + at);
        }
        if (isWithheld.getAsBoolean()) {
            throw new IOException("the state is incomplete, and another replica is about to lead");
        }
        prefix.prepareToSend(at);
        return store.openSnapshot(group, partition.capture());
    }

    @Override
    public void stage(SnapshotChunk chunk) throws IOException {
        store.stage(group, chunk);
        if (chunk.isLast()) {
            SavedState staged = validStaged(chunk.metadata());
            CompactionState compaction = staged == null ? CompactionState.NONE : CompactionState.of(staged);
            stagedPrefixOffset = !compaction.isCompacted()
                    ? 0
                    : Math.max(AppendState.after(chunk.metadata()).nextOffset(), compaction.compactedOffset());
        }
    }

    /** Lets every section decode the staged snapshot, because a replica that installed a bad row could not restart. */
    private @Nullable SavedState validStaged(SnapshotMetadata snapshot) throws IOException {
        SavedState staged = store.staged(group, snapshot.id());
        try {
            if (staged != null) {
                emptyStates.get().restore(staged);
            }
            return staged;
        } catch (IllegalArgumentException e) {
            throw new IOException("the snapshot of " + group + " is corrupt: " + e.getMessage(), e);
        }
    }

    @Override
    public boolean fetchFiles(Runnable whenDurable) {
        return prefix.fetch(stagedPrefixOffset, whenDurable);
    }

    @Override
    public boolean isTransient(IOException failure) {
        return DiskFull.isCauseOf(failure);
    }

    @Override
    public void install(SnapshotMetadata snapshot) throws IOException {
        saver.onInstallStarted();
        SavedState staged = validStaged(snapshot);
        SavedState state = staged == null ? store.load(group) : staged;
        boolean isTooOld = state.appliedIndex() < snapshot.id().index();
        if (isTooOld && staged != null) {
            throw new IOException("the snapshot of " + group + " is at index " + state.appliedIndex()
                    + ", but the log starts " + snapshot);
        }
        if (isTooOld) {
            // Outdated sequence numbers would let duplicates through, so the old state is dropped entirely.
            LOG.warn(
                    "{}: both the state and its snapshot file are lost; it lacks the entries up to index {}"
                            + " until this replica has been rebuilt from another",
                    group,
                    snapshot.id().index());
            branches.mark(RareBranch.PARTITION_STATE_LOST);
            state = partition.afterLoss(snapshot);
            store.replace(group, state);
        } else if (staged != null) {
            state = store.install(group, snapshot.id());
        }
        installed = state;
    }

    /** Returns and clears the last installed state. Called on the event loop after the log is reset. */
    public SavedState takeInstalled() {
        SavedState state = installed;
        if (state == null) {
            throw new IllegalStateException("the log of " + group + " was reset without a snapshot");
        }
        installed = null;
        return state;
    }
}
