package dev.balsa.chaos.simulated;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.simulated.SimulatedScale.Traffic;
import org.junit.jupiter.api.Test;

/** Counts messages in simulated time, so the result does not depend on the machine. */
class SimulatedScaleTest {
    private static final long SEED = 1;

    @Test
    void idlePartitionsAddNoTrafficAndStillFailOver() {
        SimulatedScale cluster = new SimulatedScale(SEED, 3, _ -> {});
        cluster.createTopic(6);
        Traffic few = total(cluster);
        cluster.createTopic(1_500);
        Traffic many = total(cluster);

        assertTrue(many.bytes() < 1.1 * few.bytes(), () -> "seed " + SEED + ": " + few + " became " + many);
        assertTrue(
                many.messages() < 28,
                () -> "seed " + SEED + ": more than pings, probes and broker heartbeats: " + many);
        long failoverMs = cluster.failOver();
        assertTrue(failoverMs <= 2_000, () -> "seed " + SEED + ": leaders returned after " + failoverMs + " ms");
    }

    private static Traffic total(SimulatedScale cluster) {
        return cluster.idleTraffic().values().stream().reduce(Traffic.NONE, Traffic::plus);
    }
}
