package dev.balsa.log.write;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

/** Tests that a slow fsync is visible while in flight, and that a single outlier is smoothed out. */
class SyncGaugeTest {
    private long nowNanos;
    private final SyncGauge gauge = new SyncGauge(() -> nowNanos);

    private void sync(long nanos) {
        gauge.begin();
        nowNanos += nanos;
        gauge.end();
    }

    @Test
    void inFlightSyncCountsOnceAboveAverage() {
        sync(800);
        assertEquals(100, gauge.nanos());
        gauge.begin();
        nowNanos += 50;
        assertEquals(100, gauge.nanos());
        nowNanos += 5_000;
        assertEquals(5_050, gauge.nanos());
        gauge.end();
        long peak = gauge.nanos();
        assertTrue(peak > 600 && peak < 800, "one slow sync is not a slow disk: " + peak);
    }

    @Test
    void averageConvergesToSustainedLatency() {
        for (int i = 0; i < 60; i++) {
            sync(1_000_000);
        }
        assertTrue(gauge.nanos() > 990_000);
        for (int i = 0; i < 60; i++) {
            sync(100);
        }
        assertTrue(gauge.nanos() < 2_000);
    }

    @Test
    void onlyRepeatedSlowSyncsMarkDiskSlow() {
        for (int i = 0; i < 3; i++) {
            sync(800_000_000L);
            assertFalse(gauge.isSlow(), "too few slow syncs");
        }
        sync(300_000_000L);
        assertFalse(gauge.isSlow());
        sync(800_000_000L);
        assertTrue(gauge.isSlow());
        sync(300_000_000L);
        assertTrue(gauge.isSlow(), "an intermediate latency keeps the state");
        sync(20_000_000L);
        assertFalse(gauge.isSlow());
    }
}
