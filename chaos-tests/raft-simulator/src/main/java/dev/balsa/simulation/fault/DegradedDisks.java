package dev.balsa.simulation.fault;

import dev.balsa.raft.core.Input;
import dev.balsa.raft.log.DiskState;
import dev.balsa.simulation.cluster.ClusterObserver;
import dev.balsa.simulation.cluster.RareState;
import dev.balsa.simulation.cluster.SimCluster;
import dev.balsa.simulation.cluster.SimNode;
import java.util.HashMap;
import java.util.Map;

/**
 * Makes disks report that they are full, congested, corrupt or slow. They still accept writes, so only the replicas'
 * reaction is tested. As in a broker, the state is reported again after a restart, and an affected leader periodically
 * tries to transfer leadership.
 */
final class DegradedDisks implements ClusterObserver {
    private static final long TRANSFER_RETRY_US = 1_000_000;
    private static final long TOKEN = -3;

    private final SimCluster cluster;
    /** Keyed by node number. Never iterated, since the order might not be deterministic. */
    private final Map<Integer, DiskState> states = new HashMap<>();

    DegradedDisks(SimCluster cluster) {
        this.cluster = cluster;
    }

    /** @return an action that heals the disk */
    Runnable begin(SimNode node, DiskState state) {
        if (node.isLeader()) {
            cluster.context().reached(RareState.LEADER_WITH_DEGRADED_DISK);
        }
        states.put(node.number(), state);
        node.offer(new Input.DiskChanged(state));
        scheduleTransfer(node, state);
        return () -> {
            if (states.remove(node.number(), state)) {
                node.offer(new Input.DiskChanged(DiskState.HEALTHY));
            }
        };
    }

    @Override
    public void onStarted(SimNode node) {
        cluster.context().queue().in(0, () -> {
            DiskState state = states.get(node.number());
            if (state != null) {
                node.offer(new Input.DiskChanged(state));
            }
        });
    }

    private void scheduleTransfer(SimNode node, DiskState state) {
        cluster.context().queue().in(TRANSFER_RETRY_US, () -> {
            if (!state.equals(states.get(node.number()))) {
                return;
            }
            if (state.shouldNotLead() && node.isLeader()) {
                node.offer(new Input.Transfer(TOKEN, null));
            }
            scheduleTransfer(node, state);
        });
    }
}
