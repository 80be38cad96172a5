package dev.balsa.broker.partition.compaction;

import dev.balsa.broker.partition.state.AbortedTransactions;
import dev.balsa.broker.partition.state.CompactionState;
import dev.balsa.broker.partition.state.PartitionSnapshots;
import dev.balsa.broker.partition.state.PartitionState;
import dev.balsa.broker.replication.retention.RetentionPolicy;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.entry.AppendState;
import dev.balsa.log.entry.StoredEntry;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.runtime.RaftGroup;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Connects one replica to the cleaner: publishes the committed target, drops the aborted ranges that the compacted
 * prefix makes obsolete, and obtains the prefix for an incoming snapshot. Does nothing until the partition is first
 * compacted. Event loop only, except for the methods of {@link CleanableReplica}.
 */
public final class ReplicaCompaction implements CleanableReplica, PartitionSnapshots.Prefix {
    private record Aborted(AbortedTransactions transactions) implements AbortedLookup {
        @Override
        public Predicate<StoredEntry> between(long fromOffset, long toOffset) {
            return transactions.between(fromOffset, toOffset)::contains;
        }
    }

    private final RaftGroup group;
    private final PartitionLog log;
    private final PartitionState state;
    private final LogCleaner cleaner;
    private final Supplier<Optional<RetentionPolicy>> policy;

    /** Until the state has replayed this far, it may not know that the partition is compacted. */
    private final long recoveredIndex;

    private volatile Target target;
    private volatile long snapshotOffset;
    private volatile List<Integer> peers = List.of();
    private @Nullable Runnable whenFetched;
    private boolean isSubmitted;
    private boolean isHalted;

    public ReplicaCompaction(
            RaftGroup group,
            PartitionLog log,
            PartitionState state,
            LogCleaner cleaner,
            Supplier<Optional<RetentionPolicy>> policy) {
        this.group = group;
        this.log = log;
        this.state = state;
        this.cleaner = cleaner;
        this.policy = policy;
        this.recoveredIndex = log.storedIndex();
        this.target = new Target(0, 0, 0, new Aborted(state.transactions().aborted()));
    }

    /** Call it at startup and whenever the producer state, the leader or the configuration has changed. */
    public void update() {
        state.onCompacted(log.compacted().endOffset());
        CompactionState committed = state.compaction();
        if (isHalted || (!committed.isCompacted() && whenFetched == null && !isSubmitted)) {
            return;
        }
        if (committed.isCompacted()) {
            log.requireCompacted(committed.compactedOffset());
        }
        Target next = new Target(
                committed.boundaryOffset(),
                committed.tombstoneOffset(),
                committed.endOffset(),
                new Aborted(state.transactions().aborted()));
        if (!isSubmitted || !next.equals(target)) {
            target = next;
            submit();
        }
    }

    /** Call it when the leader or the configuration has changed. */
    public void onMembersChanged() {
        RaftStatus status = group.status();
        if (status.role() == Role.LEADER) {
            abandonFetch();
        }
        if (isSubmitted) {
            peers = Stream.of(
                            Stream.ofNullable(status.leader()),
                            status.configuration().voters().stream(),
                            status.configuration().learners().stream())
                    .flatMap(replicas -> replicas.map(ReplicaId::brokerId))
                    .filter(id -> id != status.self().brokerId())
                    .distinct()
                    .toList();
        }
    }

    /** Stops obtaining the prefix of a staged snapshot, which is then never installed. */
    public void abandonFetch() {
        snapshotOffset = 0;
        whenFetched = null;
    }

    /**
     * Halts a leader whose prefix is ahead of its log, since the prefix would hide new records. A forced recovery
     * restarts the log of such a replica after the prefix.
     *
     * @param highWatermark after an entry of this leader's term
     */
    public void requireLogCoversPrefix(long highWatermark) {
        if (highWatermark < log.compacted().endOffset()) {
            throw new IllegalStateException("the log ends at offset " + highWatermark + ", but records up to offset "
                    + log.compacted().endOffset()
                    + " are compacted; save them with balsa log dump --records and recreate the topic");
        }
    }

    public void onHalt() {
        isHalted = true;
        cleaner.remove(group.id());
    }

    private void submit() {
        isSubmitted = true;
        onMembersChanged();
        cleaner.submit(this);
    }

    @Override
    public void prepareToSend(SnapshotMetadata snapshot) throws IOException {
        update();
        boolean needsPrefix = AppendState.after(snapshot).nextOffset() > log.deletedOffset();
        if ((needsPrefix && state.appliedIndex() < recoveredIndex) || log.missingCompactedOffset() > 0) {
            throw new IOException("the compacted records of " + group.id() + " are not available yet");
        }
    }

    @Override
    public boolean fetch(long offset, Runnable whenDurable) {
        boolean isLacking = offset > log.compacted().endOffset();
        snapshotOffset = isLacking ? offset : 0;
        whenFetched = isLacking ? whenDurable : null;
        if (isLacking && !isHalted) {
            submit();
        }
        return isLacking;
    }

    @Override
    public void onPrefixChanged() {
        group.execute(() -> {
            update();
            Runnable waiting = whenFetched;
            if (waiting != null && snapshotOffset <= log.compacted().endOffset()) {
                snapshotOffset = 0;
                whenFetched = null;
                waiting.run();
            }
        });
    }

    @Override
    public PartitionLog log() {
        return log;
    }

    @Override
    public Target target() {
        return target;
    }

    @Override
    public Optional<RetentionPolicy> policy() {
        return policy.get();
    }

    @Override
    public long snapshotOffset() {
        return snapshotOffset;
    }

    @Override
    public List<Integer> peers() {
        return peers;
    }
}
