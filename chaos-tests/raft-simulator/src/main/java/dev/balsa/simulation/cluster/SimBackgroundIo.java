package dev.balsa.simulation.cluster;

import dev.balsa.raft.core.Effects;
import dev.balsa.raft.core.Input;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.SnapshotChunk;
import java.util.List;

/** Simulates a node's background I/O: reads for peers and snapshot staging. */
final class SimBackgroundIo {
    private final SimContext context;
    private final SimNode node;
    private final SimDisk disk;
    private final SimSnapshots snapshots;
    private long lastStagingUs;

    SimBackgroundIo(SimContext context, SimNode node, SimDisk disk, SimSnapshots snapshots) {
        this.context = context;
        this.node = node;
        this.disk = disk;
        this.snapshots = snapshots;
    }

    void read(Effects.Read read) {
        later(disk.readLatencyUs(), () -> {
            List<Entry> entries = disk.read(read.fromIndex(), read.maxBytes());
            if (!entries.isEmpty()) {
                context.reached(RareState.READ_FROM_SEGMENTS);
            }
            node.offer(new Input.EntriesRead(read.forPeer(), read.session(), read.fromIndex(), entries));
        });
    }

    void readSnapshot(Effects.ReadSnapshot read) {
        later(disk.readLatencyUs(), () -> {
            SnapshotChunk chunk = snapshots.read(read, node.log(), node.appliedIndex(), node.stateDigest());
            node.offer(new Input.SnapshotRead(read.forPeer(), read.session(), chunk));
        });
    }

    /** Preserves request order, since the first chunk of a new snapshot discards earlier chunks. */
    void stage(Effects.StageSnapshot staging) {
        long nowUs = context.queue().nowUs();
        lastStagingUs = Math.max(lastStagingUs, nowUs + disk.readLatencyUs());
        later(lastStagingUs - nowUs, () -> {
            snapshots.stage(staging.chunk());
            node.offer(new Input.SnapshotStaged(
                    staging.stagingId(), staging.chunk().end()));
        });
    }

    /** Schedules work that is dropped if the process crashes first. */
    private void later(long delayUs, Runnable work) {
        int process = node.process();
        context.queue().in(delayUs, () -> {
            if (process == node.process() && node.isUp()) {
                work.run();
            }
        });
    }
}
