package dev.balsa.simulation.cluster;

import dev.balsa.raft.core.RaftCore;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.simulation.engine.InvariantViolation;
import java.util.ArrayList;
import java.util.List;

/** The state machine of one node: applies committed entries and snapshots to a {@link StateDigest}. */
final class SimStateMachine {
    private final SimContext context;
    private final SimNode node;
    private final SimDisk disk;
    private long appliedIndex;
    private long digest;

    SimStateMachine(SimContext context, SimNode node, SimDisk disk) {
        this.context = context;
        this.node = node;
        this.disk = disk;
    }

    long appliedIndex() {
        return appliedIndex;
    }

    long digest() {
        return digest;
    }

    /** Loads the state at the disk's stored index when the process starts. */
    void recover() {
        appliedIndex = disk.storedIndex();
        digest = disk.digestAt(appliedIndex);
    }

    /** Applies everything that is both committed and durable. */
    void apply(RaftCore core) {
        SnapshotMetadata base = core.base();
        if (base.id().index() > appliedIndex) {
            if (core.durableIndex() < base.id().index()) {
                // Install the snapshot only once the log reset is durable.
                return;
            }
            appliedIndex = base.id().index();
            digest = disk.digestAt(appliedIndex);
            for (ClusterObserver observer : context.observers()) {
                observer.onSnapshotInstalled(node, base);
            }
        }
        long applicable = Math.min(core.commitIndex(), core.durableIndex());
        if (applicable > appliedIndex) {
            List<Entry> entries = entries(core, appliedIndex + 1, applicable);
            appliedIndex = applicable;
            if (context.environment().hasState()) {
                entries.forEach(entry -> digest = StateDigest.after(digest, entry));
            }
            for (ClusterObserver observer : context.observers()) {
                observer.onApplied(node, entries);
            }
        }
    }

    /** Entries {@code fromIndex..toIndex}, both included, committed and durable. */
    private List<Entry> entries(RaftCore core, long fromIndex, long toIndex) {
        List<Entry> entries = new ArrayList<>();
        long inMemoryFrom = Math.max(fromIndex, core.firstIndexInMemory());
        for (long index = fromIndex; index < inMemoryFrom && index <= toIndex; index++) {
            if (index > disk.storedIndex()) {
                throw new InvariantViolation(
                        "memory",
                        "n" + node.number() + " dropped " + index + " from memory, but the stored index is "
                                + disk.storedIndex());
            }
            entries.add(disk.log().get(index));
        }
        if (inMemoryFrom <= toIndex) {
            entries.addAll(core.entries(inMemoryFrom, toIndex));
        }
        return entries;
    }
}
