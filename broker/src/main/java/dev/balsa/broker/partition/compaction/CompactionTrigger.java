package dev.balsa.broker.partition.compaction;

import dev.balsa.broker.partition.producerstate.CommittedProducers;
import dev.balsa.broker.partition.producerstate.CompactionState;
import dev.balsa.broker.retention.ControlLog;
import dev.balsa.broker.retention.LogRetention;
import dev.balsa.log.entry.ControlPayload;
import dev.balsa.log.replica.PartitionLog;
import dev.balsa.log.retention.CompactionPolicy;
import dev.balsa.raft.core.PeerStatus;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.raft.runtime.RaftGroup;

/**
 * Starts compaction on the leader by appending control entries. Each check uses only committed state and the current
 * segments, so nothing has to survive a leader change. Event loop only.
 */
public final class CompactionTrigger implements LogRetention.Compaction {
    /** A follower that has been silent for longer does not hold compaction back. */
    private static final int PEER_TIMEOUT_TICKS = 200;

    private final RaftGroup group;
    private final PartitionLog log;
    private final CommittedProducers producers;
    private final ControlLog control;

    public CompactionTrigger(RaftGroup group, PartitionLog log, CommittedProducers producers, ControlLog control) {
        this.group = group;
        this.log = log;
        this.producers = producers;
        this.control = control;
    }

    @Override
    public boolean check(CompactionPolicy policy, long nowMs, boolean isRolling) {
        CompactionState committed = producers.compaction();
        // Segments may be ahead of the applied transactions, whose outcome decides what the cleaner keeps.
        long appliedOffset =
                log.maintenance().segmentOffsetAt(Math.min(producers.appliedIndex(), replicatedIndex()) + 1);
        CompactionPlan.Log view = new CompactionPlan.Log(
                log.maintenance().segmentExtents(),
                log.compacted().prefix(),
                log.startOffset(),
                Math.min(appliedOffset, producers.transactions().stableOffset(appliedOffset)));
        CompactionPlan plan = CompactionPlan.of(view, committed, policy, nowMs);
        if (plan.rolls() && !isRolling) {
            control.append(EntryKind.ROLL, ControlPayload.roll());
        }
        boolean compacts = plan.boundaryOffset() > committed.boundaryOffset()
                || plan.tombstoneOffset() > committed.tombstoneOffset();
        if (compacts) {
            control.append(EntryKind.COMPACT, CompactionState.payload(plan.boundaryOffset(), plan.tombstoneOffset()));
        }
        return plan.rolls() || compacts;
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
