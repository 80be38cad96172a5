package dev.balsa.simulation.cluster;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Effects;
import dev.balsa.raft.core.Input;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.simulation.engine.InvariantViolation;
import dev.balsa.simulation.engine.Randomness;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A simulated unreliable network. Each pair of nodes has two connections: one for AppendEntries and one for all other
 * messages.
 */
public final class SimNetwork {
    private static final int CONNECTIONS = 2;
    /** Minimum interval between connection errors reported to one sender. */
    private static final long RESET_INTERVAL_US = 200_000;

    /** A network-wide fault. The meaning of {@code strength} depends on the kind. */
    public record Impairment(Kind kind, double strength) {
        public enum Kind {
            /** Fraction of messages dropped. */
            LOSS,
            /** Fraction of messages delivered twice. */
            DUPLICATION,
            /** Fraction of messages that trigger the replay of an arbitrarily old one of the same type. */
            REPLAY,
            /** Maximum random delay per message, in microseconds. */
            REORDERING
        }
    }

    private final SimContext context;
    private final Environment.Network config;
    private final Randomness random;
    private final List<SimNode> nodes;
    private final SortedMap<ReplicaId, SimNode> byId = new TreeMap<>();
    private final List<Impairment> impairments = new ArrayList<>();

    /** The number of active faults that block each directed link. */
    private final int[][] cuts;

    private final long[] extraLatencyUs;
    private final long[][][] lastArrivalUs;
    private final long[][] lastResetUs;
    private final MessageSampler sampler;

    SimNetwork(SimContext context, List<SimNode> nodes) {
        this.context = context;
        this.config = context.environment().network();
        this.random = context.stream("network");
        this.nodes = nodes;
        for (SimNode node : nodes) {
            byId.put(node.id(), node);
        }
        int size = nodes.size();
        cuts = new int[size][size];
        extraLatencyUs = new long[size];
        lastArrivalUs = new long[size][size][CONNECTIONS];
        lastResetUs = new long[size][size];
        sampler = new MessageSampler(random, size);
    }

    /** Registers the node's new replica id. Messages to its old id are dropped. */
    void onReplicaIdChanged(SimNode node) {
        byId.put(node.id(), node);
        sampler.forget(node.number());
    }

    // ---- faults -------------------------------------------------------------------------------------------------

    /** Blocks the link in one direction. */
    public void cut(int from, int to) {
        cuts[from][to]++;
    }

    public void heal(int from, int to) {
        cuts[from][to]--;
    }

    public boolean isCut(int from, int to) {
        return cuts[from][to] > 0;
    }

    public void add(Impairment impairment) {
        impairments.add(impairment);
    }

    public void remove(Impairment impairment) {
        impairments.remove(impairment);
    }

    /** Adds latency to and from the node. A negative value removes it. */
    public void slowDown(int node, long byUs) {
        extraLatencyUs[node] += byUs;
    }

    /** The longest time a new message may queue after delayed ones. */
    public long backlogUs() {
        long newestUs = Arrays.stream(lastArrivalUs)
                .flatMap(Arrays::stream)
                .flatMapToLong(Arrays::stream)
                .max()
                .orElse(0);
        return Math.max(0, newestUs - context.queue().nowUs());
    }

    // ---- traffic ------------------------------------------------------------------------------------------------

    void send(SimNode from, Effects.Send send) {
        SimNode to = byId.get(send.to());
        if (to == null || send.to().equals(from.id())) {
            throw new InvariantViolation("addressing", "n" + from.number() + " sends to " + send.to());
        }
        if (!to.id().equals(send.to())) {
            context.reached(RareState.MESSAGE_TO_LOST_REPLICA);
            return;
        }
        long digest = Digests.of(send.message());
        context.trace().count(from.number(), "send", digest);
        if (isCut(from.number(), to.number())) {
            context.reached(RareState.MESSAGE_PARTITIONED);
            maybeUnreachable(from, to);
            return;
        }
        if (random.chance(strongest(Impairment.Kind.LOSS))) {
            context.reached(RareState.MESSAGE_LOST);
            return;
        }
        if (to.state() == SimNode.State.DOWN) {
            reportConnectionRefused(from, to);
            return;
        }
        Input.Received message = new Input.Received(from.id(), from.logId(), send.message());
        schedule(from, to, message);
        if (random.chance(strongest(Impairment.Kind.DUPLICATION))) {
            context.reached(RareState.MESSAGE_DUPLICATED);
            long laterUs = latencyUs(from, to) + random.between(0, random.chance(0.8) ? 500_000 : 8_000_000);
            arriveIn(laterUs, from, to, message);
        }
        Input.Received earlier = sampler.sampleEarlier(from.number(), to.number(), message);
        if (earlier != null && random.chance(strongest(Impairment.Kind.REPLAY))) {
            context.reached(RareState.MESSAGE_REPLAYED);
            arriveIn(latencyUs(from, to), from, to, earlier);
        }
    }

    /** Connections to this node are reset, as when its process has died. */
    public void resetConnections(SimNode dead) {
        if (!config.reportsConnectionRefused()) {
            return;
        }
        for (SimNode peer : nodes) {
            if (peer != dead) {
                reportConnectionRefused(peer, dead);
            }
        }
    }

    private void reportConnectionRefused(SimNode sender, SimNode dead) {
        int from = sender.number();
        int to = dead.number();
        boolean recently =
                lastResetUs[from][to] != 0 && context.queue().nowUs() - lastResetUs[from][to] < RESET_INTERVAL_US;
        if (!config.reportsConnectionRefused() || recently || isCut(to, from)) {
            return;
        }
        lastResetUs[from][to] = context.queue().nowUs();
        context.queue().in(latencyUs(sender, dead), () -> {
            context.reached(RareState.CONNECTION_REFUSED);
            sender.offer(new Input.ConnectionRefused(dead.id()));
        });
    }

    private void maybeUnreachable(SimNode from, SimNode to) {
        if (random.chance(0.05)) {
            context.queue().in(random.between(1_000, 300_000), () -> from.offer(new Input.PeerUnreachable(to.id())));
        }
    }

    private void schedule(SimNode from, SimNode to, Input.Received message) {
        long atUs = context.queue().nowUs() + latencyUs(from, to);
        int connection = message.message() instanceof RaftMessage.AppendEntries ? 1 : 0;
        long[] last = lastArrivalUs[from.number()][to.number()];
        long reorderingUs = (long) strongest(Impairment.Kind.REORDERING);
        if (reorderingUs > 0) {
            atUs += random.between(0, reorderingUs);
        } else if (config.keepsOrder()) {
            atUs = Math.max(atUs, last[connection]);
        }
        if (atUs < last[connection]) {
            context.reached(RareState.MESSAGE_REORDERED);
        }
        last[connection] = Math.max(last[connection], atUs);
        arriveIn(atUs - context.queue().nowUs(), from, to, message);
    }

    private void arriveIn(long delayUs, SimNode from, SimNode to, Input.Received received) {
        int process = to.process();
        RaftMessage message = received.message();
        ReplicaId receiver = to.id();
        context.queue().in(delayUs, () -> {
            if (!to.id().equals(receiver)) {
                context.reached(RareState.MESSAGE_TO_LOST_REPLICA);
                return;
            }
            if (isCut(from.number(), to.number()) || !to.isUp()) {
                context.reached(RareState.MESSAGE_PARTITIONED);
                return;
            }
            if (to.process() != process) {
                if (!config.outlivesCrash()) {
                    return;
                }
                context.reached(RareState.MESSAGE_OUTLIVED_CRASH);
            }
            context.trace().record(to.number(), "receive", Digests.of(message), new Arrival(from.number(), message));
            to.offer(received);
        });
    }

    private record Arrival(int from, RaftMessage message) {
        @Override
        public String toString() {
            return "from n" + from + ": " + message;
        }
    }

    private long latencyUs(SimNode from, SimNode to) {
        return random.between(config.latencyMinUs(), config.latencyMaxUs())
                + extraLatencyUs[from.number()]
                + extraLatencyUs[to.number()];
    }

    private double strongest(Impairment.Kind kind) {
        double strongest = 0;
        for (Impairment impairment : impairments) {
            if (impairment.kind() == kind) {
                strongest = Math.max(strongest, impairment.strength());
            }
        }
        return strongest;
    }
}
