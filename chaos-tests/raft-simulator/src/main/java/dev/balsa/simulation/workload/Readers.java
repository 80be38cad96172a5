package dev.balsa.simulation.workload;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Effects;
import dev.balsa.raft.core.Input;
import dev.balsa.simulation.cluster.ClusterObserver;
import dev.balsa.simulation.cluster.Environment;
import dev.balsa.simulation.cluster.RareState;
import dev.balsa.simulation.cluster.SimCluster;
import dev.balsa.simulation.cluster.SimNode;
import dev.balsa.simulation.engine.Randomness;
import dev.balsa.simulation.oracle.ReadHistory;
import org.jspecify.annotations.Nullable;

/**
 * Read clients, each with one ReadIndex request in flight to its presumed leader. A deposed leader must detect by
 * itself that it cannot serve.
 */
public final class Readers implements ClusterObserver {
    private static final long NONE = -1;
    private static final long THINK_MIN_US = 20_000;
    private static final long THINK_MAX_US = 300_000;
    /** Fraction of reads sent to a random node. */
    private static final double RANDOM_NODE_SHARE = 0.1;

    private static final class Reader {
        private long read = NONE;
        private int presumedLeader;
    }

    private final SimCluster cluster;
    private final Environment.Clients config;
    private final Randomness random;
    private final ReadHistory history;
    private final Reader[] readers;
    private boolean stopped;
    private boolean paused;

    /** Must be registered as an observer after the committed log. */
    public Readers(SimCluster cluster, ReadHistory history) {
        this.cluster = cluster;
        this.config = cluster.context().environment().clients();
        this.random = Randomness.stream(cluster.context().seed(), "readers");
        this.history = history;
        this.readers = new Reader[random.between(1, 3)];
        for (int i = 0; i < readers.length; i++) {
            readers[i] = new Reader();
        }
    }

    public void start() {
        for (Reader reader : readers) {
            think(reader);
        }
    }

    void setPaused(boolean isPaused) {
        paused = isPaused;
    }

    /** No new reads. */
    public void stop() {
        stopped = true;
    }

    private void think(Reader reader) {
        cluster.context().queue().in(random.between(THINK_MIN_US, THINK_MAX_US), () -> {
            if (paused) {
                think(reader);
            } else if (!stopped) {
                sendRead(reader);
            }
        });
    }

    private void sendRead(Reader reader) {
        long read = history.invoke();
        reader.read = read;
        if (random.chance(RANDOM_NODE_SHARE)) {
            reader.presumedLeader = randomNode();
        }
        SimNode deposed = deposedLeader();
        SimNode node = deposed == null ? cluster.node(reader.presumedLeader) : deposed;
        cluster.context().queue().in(random.between(50, 1_000), () -> node.offer(new Input.ReadIndex(read)));
        cluster.context().queue().in(config.timeoutUs(), () -> end(reader, read, null));
    }

    @Override
    public void onResult(SimNode node, Effects.Result result) {
        switch (result) {
            case Effects.Result.ReadReady r -> {
                history.completed(node, r.token(), r.index());
                onReadCompleted(r.token(), node.id());
            }
            case Effects.Result.ReadFailed r -> onReadCompleted(r.token(), r.leader());
            case Effects.Result.Proposed _,
                    Effects.Result.Rejected _,
                    Effects.Result.Transferred _,
                    Effects.Result.TransferFailed _,
                    Effects.Result.ChangeAppended _,
                    Effects.Result.ChangeRejected _ -> {}
        }
    }

    private void onReadCompleted(long read, @Nullable ReplicaId leader) {
        for (Reader reader : readers) {
            end(reader, read, leader);
        }
    }

    private void end(Reader reader, long read, @Nullable ReplicaId leader) {
        if (reader.read != read) {
            return;
        }
        reader.read = NONE;
        SimNode node = leader == null ? null : cluster.node(leader);
        // Round-robin, so that a permanently failed node does not cause consecutive timeouts.
        reader.presumedLeader =
                node == null ? (reader.presumedLeader + 1) % cluster.nodes().size() : node.number();
        think(reader);
    }

    /** A leader that is unaware of its successor, and so the most likely to serve a stale read. */
    private @Nullable SimNode deposedLeader() {
        SimNode leader = cluster.leader();
        for (SimNode node : cluster.nodes()) {
            if (node.isLeader() && node != leader) {
                cluster.context().reached(RareState.READ_OF_DEPOSED_LEADER);
                return node;
            }
        }
        return null;
    }

    private int randomNode() {
        return random.between(0, cluster.nodes().size() - 1);
    }
}
