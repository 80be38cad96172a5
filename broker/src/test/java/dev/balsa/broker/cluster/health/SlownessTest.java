package dev.balsa.broker.cluster.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class SlownessTest {
    private final LoadMeter own = new LoadMeter();
    private final LoadMeter peer = new LoadMeter();
    private boolean isSilent;
    private final PeerLoads loads =
            new PeerLoads(_ -> isSilent ? new CompletableFuture<>() : CompletableFuture.completedFuture(peer.report()));
    private long nowMs;

    /** Returns whether the peer counted as faster at any time. */
    private boolean run(int seconds, long ownSyncMs, long peerSyncMs) {
        boolean wasFaster = false;
        for (int i = 0; i < seconds; i++) {
            nowMs += 1_000;
            own.sample(1_000, ownSyncMs, false);
            peer.sample(1_000, peerSyncMs, false);
            loads.poll(nowMs, own.recentDelayMs(), List.of(2));
            wasFaster |= !loads.faster().isEmpty();
        }
        return wasFaster;
    }

    @Test
    void sharedShortageMayBeginAndEndAtDifferentTimes() {
        assertFalse(run(30, 20, 1));
        assertFalse(run(2, 600, 1));
        assertFalse(run(30, 600, 600));
        assertEquals(Set.of(), loads.withCapacity());
        assertFalse(run(10, 600, 1));
        assertFalse(run(30, 1, 1));
        assertEquals(Set.of(2), loads.withCapacity());
    }

    @Test
    void peerJustBelowTheThresholdIsNotFaster() {
        assertFalse(run(60, 510, 240));
    }

    @Test
    void newOrSilentPeerIsNotFaster() {
        assertFalse(run(6, 900, 1));
        assertTrue(run(2, 900, 1));
        isSilent = true;
        run(7, 900, 1);
        assertEquals(Set.of(), loads.faster());
        assertEquals(Set.of(), loads.withCapacity());
    }

    @Test
    void onlySustainedPressureIsAnOverload() {
        own.onProbe(60_000);
        own.sample(60_000, 0, false);
        assertEquals(Optional.empty(), own.overload());
        IntStream.range(0, 600).forEach(second -> own.sample(1_000, 0, second % 4 > 0));
        assertEquals(Optional.of(Slowness.REQUESTS), own.overload());
        run(10, 0, 0);
        assertEquals(Optional.empty(), own.overload());
    }

    @Test
    void onlyRepeatedStallsMakeABrokerSlow() {
        SlownessDetector detector = new SlownessDetector();
        detector.onProbe(60_000, 60_000);
        assertEquals(Optional.empty(), detector.update(60_000, false, true));
        LongStream.rangeClosed(1, 25).forEach(stall -> detector.onProbe(100_000 + 600 * stall, 500));
        assertEquals(Optional.of(Slowness.EVENT_LOOPS), detector.update(115_000, false, true));
        assertEquals(Optional.empty(), detector.update(150_000, false, true));
    }

    @Test
    void intermittentSlownessStopsFlapping() {
        SlownessDetector detector = new SlownessDetector();
        int changes = 0;
        boolean wasSlow = false;
        for (long second = 0; second < 3_600; second++) {
            boolean isSlow =
                    detector.update(1_000 * second, second % 60 == 0, true).isPresent();
            changes += isSlow == wasSlow ? 0 : 1;
            wasSlow = isSlow;
        }
        assertEquals(7, changes, "the verdict holds for 10, 20, 40 and then 80 s");
    }
}
