package dev.balsa.broker.bootstrap;

import dev.balsa.broker.coverage.RareBranch;
import dev.balsa.broker.coverage.RareBranches;
import dev.balsa.broker.replication.time.MajorityClock;
import dev.balsa.proto.internal.v1.NodeState;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Supplier;

/** Adds clock readings to the responses of another phase's probes, and passes the peers' readings to the clock. */
public final class ClockExchange implements Discovery {
    private static final long UPDATE_INTERVAL_MS = 250;

    private final Discovery probes;
    private final MajorityClock clock;
    private final RareBranches branches;
    private final Supplier<Set<Integer>> nodeIds;

    /** The prober builds no request for a peer while one is in flight. */
    private final Map<Integer, Long> sentMs = new HashMap<>();

    private long updatedMs;

    /** @param nodeIds supplies the nodes whose clocks count, including this one */
    public ClockExchange(Discovery probes, MajorityClock clock, Supplier<Set<Integer>> nodeIds, RareBranches branches) {
        this.probes = probes;
        this.clock = clock;
        this.branches = branches;
        this.nodeIds = nodeIds;
    }

    /** Updates the clock when due. */
    public void tick() {
        if (Math.abs(clock.monotonicMs() - updatedMs) >= UPDATE_INTERVAL_MS) {
            update();
        }
    }

    /** Updates the clock with the samples so far. */
    public void update() {
        updatedMs = clock.monotonicMs();
        clock.update(nodeIds.get());
        if (clock.status().jumpMs() != 0) {
            branches.mark(RareBranch.CLOCK_JUMP_IN_DOUBT);
        }
    }

    @Override
    public NavigableMap<Integer, List<String>> targets() {
        return probes.targets();
    }

    @Override
    public NodeState request(int nodeId) {
        sentMs.put(nodeId, clock.monotonicMs());
        return probes.request(nodeId);
    }

    @Override
    public int minIntervalMs(int nodeId) {
        return probes.minIntervalMs(nodeId);
    }

    @Override
    public Optional<String> checkSender(NodeState response) {
        return probes.checkSender(response);
    }

    @Override
    public void onResponse(NodeState request, NodeState response) throws IOException {
        Long sent = sentMs.remove(response.getNodeId());
        if (sent != null && response.hasSystemTimeMs()) {
            clock.addSample(
                    response.getNodeId(),
                    sent,
                    response.getSystemTimeMs(),
                    response.hasAgreedTimeMs() ? OptionalLong.of(response.getAgreedTimeMs()) : OptionalLong.empty());
            if (clock.agreedMs().isEmpty()) {
                update();
            }
        }
        probes.onResponse(request, response);
    }

    @Override
    public void onFailure(int nodeId, ProbeFailure failure) {
        sentMs.remove(nodeId);
        probes.onFailure(nodeId, failure);
    }

    @Override
    public NodeState onRequest(NodeState request) throws IOException {
        NodeState.Builder response = probes.onRequest(request).toBuilder().setSystemTimeMs(clock.systemMs());
        clock.agreedMs().ifPresent(response::setAgreedTimeMs);
        return response.build();
    }
}
