package dev.balsa.broker.partition;

import dev.balsa.broker.partition.common.PartitionSettings;
import dev.balsa.broker.partition.compaction.CompactionTrigger;
import dev.balsa.broker.partition.compaction.ReplicaCompaction;
import dev.balsa.broker.partition.fetch.RemoteRecords;
import dev.balsa.broker.replication.reassignment.ReassignmentDriver;
import dev.balsa.broker.replication.retention.LogRetention;
import dev.balsa.broker.replication.retention.RetentionDependencies;
import dev.balsa.broker.replication.retention.SegmentPin;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.raft.runtime.NextTick;
import dev.balsa.raft.runtime.RaftGroup;

/** The component of the core that keeps a replica's log in shape: reassignment, retention and compaction. */
final class ReplicaHousekeeping implements ReplicaComponent {
    private final ReplicaContext replica;
    private final ReassignmentDriver reassignment;
    private final LogRetention retention;
    private final SegmentPin pin;
    private final ReplicaCompaction compaction;

    ReplicaHousekeeping(ReplicaContext replica, ReplicaCompaction compaction, RemoteRecords remote) {
        RaftGroup group = replica.group();
        RetentionDependencies shared = replica.broker().retention();
        CompactionTrigger trigger = new CompactionTrigger(group, replica.log(), replica.state());
        this.replica = replica;
        this.compaction = compaction;
        this.reassignment = new ReassignmentDriver(
                group, replica.broker().targetAssignments().apply(group.id()));
        // Only a leader that has applied all entries of its predecessors knows that they leave no remote records.
        this.retention = new LogRetention(
                group,
                replica.log(),
                replica.control(),
                shared,
                (policy, hasExcessQueueState, time) -> replica.reads().hasAppliedOwnTerm() && remote.endOffset() == 0
                        ? trigger.plan(policy, hasExcessQueueState, time)
                        : LogRetention.Compaction.Plan.NOTHING,
                remote);
        this.pin = new SegmentPin(group, replica.log(), replica.snapshotFile(), shared.settings());
    }

    @Override
    public void onBecomeLeader() {
        retention.onBecomeLeader();
    }

    @Override
    public void onRoleChanged() {
        compaction.onMembersChanged();
    }

    @Override
    public void onCommitted(Entry entry) {
        if (entry.kind() == EntryKind.CONFIGURATION) {
            compaction.onMembersChanged();
        }
        if (replica.leadership().isLeaderIn(entry.term())) {
            compaction.requireLogCoversPrefix(replica.reads().highWatermark());
        }
    }

    @Override
    public void onStateReplaced() {
        compaction.onMembersChanged();
    }

    @Override
    public void onHalt() {
        compaction.onHalt();
    }

    @Override
    public void onStateChanged() {
        compaction.update();
    }

    /** Records change nothing for a reassignment, and segments become obsolete only through control entries. */
    @Override
    public long nanosToTickAfterWrite(long nowNanos) {
        return retention.nanosToCheck(nowNanos);
    }

    @Override
    public NextTick tick(long nowNanos) {
        reassignment.tick(nowNanos);
        retention.tick(nowNanos);
        pin.tick(nowNanos);
        boolean isSettled = reassignment.isSettled() && retention.isSettled() && pin.isSettled();
        // The cleaner makes segments and aborted ranges obsolete without an event.
        return new NextTick(
                Math.min(retention.sleepNanos(nowNanos), isSettled ? Long.MAX_VALUE : PartitionSettings.SETTLE_NANOS),
                /* isIdle= */ true,
                /* isPolled= */ replica.state().compaction().isCompacted());
    }
}
