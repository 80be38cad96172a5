package dev.balsa.simulation.cluster;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Effects;
import dev.balsa.raft.log.SnapshotChunk;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.simulation.engine.InvariantViolation;
import dev.balsa.simulation.engine.Randomness;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Reads and stages one node's snapshots. Without a state machine, a snapshot is just the metadata at the log start. */
final class SimSnapshots {
    /** Keeps failures after the first chunk rare, since each restarts the whole transfer. */
    private static final double LATER_CHUNK_FAILURE_FACTOR = 0.05;

    private record OpenSnapshot(long session, SnapshotMetadata snapshot, byte[] state) {}

    private record Staged(SnapshotMetadata snapshot, byte[] state) {}

    private final SimContext context;
    private final int node;
    private final Randomness random;
    private final SortedMap<ReplicaId, OpenSnapshot> openSnapshots = new TreeMap<>();

    private @Nullable SnapshotMetadata stagingSnapshot;
    private final ByteArrayOutputStream staging = new ByteArrayOutputStream();
    private @Nullable Staged staged;
    /** Snapshots whose log reset is in flight. Later staging does not affect them. */
    private final List<Staged> pendingInstalls = new ArrayList<>();

    SimSnapshots(SimContext context, int node) {
        this.context = context;
        this.node = node;
        this.random = context.stream("snapshots-" + node);
    }

    /**
     * @param log the process's view of its log
     * @param appliedIndex the index of its state machine
     * @return null on a transient failure
     */
    @Nullable
    SnapshotChunk read(Effects.ReadSnapshot read, LogImage log, long appliedIndex, long digest) {
        double failing = context.environment().disk().failedReads();
        if (random.chance(read.position() == 0 ? failing : failing * LATER_CHUNK_FAILURE_FACTOR)) {
            context.reached(RareState.SNAPSHOT_READ_FAILED);
            return null;
        }
        if (read.position() == 0) {
            openSnapshots.put(read.forPeer(), begin(read.session(), log, appliedIndex, digest));
        }
        OpenSnapshot from = openSnapshots.get(read.forPeer());
        if (from == null || from.session != read.session()) {
            return null;
        }
        int begin = (int) read.position();
        int end = Math.min(from.state.length, begin + read.maxBytes());
        boolean isLast = end == from.state.length;
        if (!isLast && begin == 0) {
            context.reached(RareState.SNAPSHOT_IN_CHUNKS);
        }
        return new SnapshotChunk(from.snapshot, begin, Arrays.copyOfRange(from.state, begin, end), isLast);
    }

    private OpenSnapshot begin(long session, LogImage log, long appliedIndex, long digest) {
        if (!context.environment().hasState()) {
            return new OpenSnapshot(session, log.snapshot(), new byte[0]);
        }
        int maxAppendBytes = context.environment().settings().maxAppendBytes();
        return new OpenSnapshot(session, log.snapshotAt(appliedIndex), StateDigest.encode(digest, maxAppendBytes));
    }

    void stage(SnapshotChunk chunk) {
        if (chunk.position() == 0) {
            stagingSnapshot = chunk.metadata();
            staging.reset();
            staged = null;
        }
        if (!chunk.metadata().equals(stagingSnapshot) || staging.size() != chunk.position()) {
            throw new InvariantViolation(
                    "staging",
                    "n" + node + " stages " + chunk + " following " + staging.size() + " bytes at " + stagingSnapshot);
        }
        staging.writeBytes(chunk.bytes());
        if (chunk.isLast()) {
            staged = new Staged(chunk.metadata(), staging.toByteArray());
        }
    }

    /** Reserves the last staged snapshot for this log reset. */
    void onLogResetSubmitted(SnapshotMetadata snapshot) {
        Staged complete = staged;
        if (complete == null || !complete.snapshot.equals(snapshot)) {
            throw new InvariantViolation(
                    "staging", "n" + node + " resets its log to start " + snapshot + " without a staged snapshot");
        }
        pendingInstalls.add(complete);
        staged = null;
    }

    /** Returns the state digest of the snapshot whose log reset became durable. */
    long install(SnapshotMetadata snapshot) {
        Staged complete = pendingInstalls.removeFirst();
        if (!complete.snapshot.equals(snapshot)) {
            throw new IllegalStateException(
                    snapshot + " is durable, but the submitted snapshot was " + complete.snapshot);
        }
        context.reached(RareState.SNAPSHOT_INSTALLED);
        return context.environment().hasState() ? StateDigest.decode(complete.state) : StateDigest.INITIAL;
    }

    void crash() {
        openSnapshots.clear();
        pendingInstalls.clear();
        stagingSnapshot = null;
        staging.reset();
        staged = null;
    }
}
