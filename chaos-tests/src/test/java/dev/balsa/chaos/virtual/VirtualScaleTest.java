package dev.balsa.chaos.virtual;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.virtual.VirtualScale.Traffic;
import org.junit.jupiter.api.Test;

/** Counts messages in virtual time, so the result does not depend on the machine. */
class VirtualScaleTest {
    private static final long SEED = 1;

    @Test
    void idlePartitionsAddNoTrafficAndStillFailOver() {
        VirtualScale cluster = new VirtualScale(SEED, 3, _ -> {});
        cluster.createTopic(6);
        Traffic few = total(cluster);
        cluster.createTopic(1_500);
        Traffic many = total(cluster);

        assertTrue(many.bytes() < 1.1 * few.bytes(), () -> "seed " + SEED + ": " + few + " became " + many);
        long failoverMs = cluster.failOver();
        assertTrue(failoverMs <= 2_000, () -> "seed " + SEED + ": leaders returned after " + failoverMs + " ms");
    }

    private static Traffic total(VirtualScale cluster) {
        return cluster.idleTraffic().values().stream().reduce(Traffic.NONE, Traffic::plus);
    }
}
