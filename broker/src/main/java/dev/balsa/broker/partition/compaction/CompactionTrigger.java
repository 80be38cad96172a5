package dev.balsa.broker.partition.compaction;

import dev.balsa.broker.partition.state.CompactionState;
import dev.balsa.broker.partition.state.PartitionState;
import dev.balsa.broker.replication.retention.CompactionPolicy;
import dev.balsa.broker.replication.retention.EmptySegmentTime;
import dev.balsa.broker.replication.retention.LogRetention;
import dev.balsa.broker.replication.retention.RetentionPolicy;
import dev.balsa.broker.replication.retention.TieringPolicy;
import dev.balsa.broker.replication.time.ClusterTime;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.SegmentExtent;
import dev.balsa.raft.core.PeerStatus;
import dev.balsa.raft.runtime.RaftGroup;

/**
 * Plans the control entries with which the leader starts compaction. Each check uses only committed state and the
 * current segments, so nothing has to survive a leader change. Event loop only.
 */
public final class CompactionTrigger implements LogRetention.Compaction {
    /** A follower that has been silent for longer does not hold compaction back. */
    private static final int PEER_TIMEOUT_TICKS = 200;

    private final RaftGroup group;
    private final PartitionLog log;
    private final PartitionState state;
    private final EmptySegmentTime emptySegment = new EmptySegmentTime();

    public CompactionTrigger(RaftGroup group, PartitionLog log, PartitionState state) {
        this.group = group;
        this.log = log;
        this.state = state;
    }

    @Override
    public Plan plan(RetentionPolicy policy, boolean hasExcessQueueState, ClusterTime time) {
        CompactionState committed = state.compaction();
        // Segments may be ahead of the applied transactions, whose outcome decides what the cleaner keeps.
        long appliedOffset = log.segmentOffsetAt(Math.min(state.appliedIndex(), replicatedIndex()) + 1);
        CompactionPlan.Log view = new CompactionPlan.Log(
                SegmentExtent.withPlausibleTimes(
                        emptySegment.correct(log.segmentExtents(), time), time.plausibleUntilMs()),
                log.compacted().prefix(),
                log.startOffset(),
                Math.min(appliedOffset, state.transactions().stableOffset(appliedOffset)));
        CompactionPolicy options = policy.compaction();
        CompactionPlan plan = options == null
                ? new CompactionPlan(false, committed.boundaryOffset(), committed.tombstoneOffset())
                : CompactionPlan.of(view, committed, options, time);
        // A tiered partition gives up its local segments instead, since a prefix would end its uploads.
        boolean copies = hasExcessQueueState
                && (committed.isCompacted() || policy.tiering().mode() != TieringPolicy.Mode.UPLOAD);
        long copyOffset = copies ? view.closedOffset() : 0;
        boolean compacts = plan.boundaryOffset() > committed.boundaryOffset()
                || plan.tombstoneOffset() > committed.tombstoneOffset()
                || copyOffset > Math.max(committed.endOffset(), view.startOffset());
        return new Plan(
                plan.rolls(),
                compacts ? CompactionState.payload(plan.boundaryOffset(), plan.tombstoneOffset(), copyOffset) : null);
    }

    /** A follower that is catching up from the log would otherwise have to copy the compacted prefix as well. */
    private long replicatedIndex() {
        return group.peers().stream()
                .filter(peer -> peer.isReplicating() && !peer.isCaughtUp() && peer.mayLead())
                .filter(peer -> peer.ticksSinceContact() <= PEER_TIMEOUT_TICKS)
                .mapToLong(PeerStatus::matchIndex)
                .min()
                .orElse(Long.MAX_VALUE);
    }
}
