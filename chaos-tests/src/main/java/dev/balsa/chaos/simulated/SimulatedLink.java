package dev.balsa.chaos.simulated;

import dev.balsa.simulation.engine.Randomness;
import java.util.ArrayList;
import java.util.List;

/** A one-way network link between two machines. */
final class SimulatedLink {
    private static final long LATENCY_MIN_US = 60;
    private static final long LATENCY_MAX_US = 350;

    /** Retransmission timeout, doubled after each further loss. */
    private static final long RETRANSMISSION_US = 200_000;

    private static final int MAX_LOSSES = 5;
    private static final long MAX_REORDER_DELAY_US = 20_000;

    /** A temporary impairment of the link. */
    record Degradation(int delayMs, int jitterMs, int lossPercent, int reorderPercent) {}

    private final List<Degradation> degradations = new ArrayList<>();
    private final Bottleneck bottleneck;
    private int cuts;
    private long cutNumber;

    SimulatedLink(Bottleneck bottleneck) {
        this.bottleneck = bottleneck;
    }

    Bottleneck bottleneck() {
        return bottleneck;
    }

    boolean isCut() {
        return cuts > 0;
    }

    /** Returns a counter that increases each time the link goes down. */
    long cutNumber() {
        return cutNumber;
    }

    void cut() {
        if (cuts++ == 0) {
            cutNumber++;
        }
    }

    void heal() {
        cuts--;
    }

    void add(Degradation degradation) {
        degradations.add(degradation);
    }

    void remove(Degradation degradation) {
        degradations.remove(degradation);
    }

    void removeDegradations() {
        degradations.clear();
    }

    /** Samples the latency of a packet sent now. */
    long latencyUs(Randomness random) {
        long us = random.between(LATENCY_MIN_US, LATENCY_MAX_US);
        for (Degradation degradation : degradations) {
            us += 1_000L * degradation.delayMs() + random.between(0L, 1_000L * degradation.jitterMs());
            for (int lost = 0; lost < MAX_LOSSES && random.between(1, 100) <= degradation.lossPercent(); lost++) {
                us += RETRANSMISSION_US << lost;
            }
            if (random.between(1, 100) <= degradation.reorderPercent()) {
                us += random.between(0L, MAX_REORDER_DELAY_US);
            }
        }
        return us;
    }
}
