package dev.balsa.mirror;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TombstoneHorizonTest {
    private static final long RETENTION_MS = 100;

    private final TombstoneHorizon horizon = new TombstoneHorizon(1_000);

    @ParameterizedTest
    @CsvSource({"true, 1099, false", "true, 1100, true", "false, 9000, false"})
    void needsAnAuditOnlyAfterALateGap(boolean hasGap, long caughtUpAtMs, boolean needsAudit) {
        horizon.onSourceEnd(1_050, 10);
        if (hasGap) {
            horizon.onGap();
        }
        assertFalse(horizon.advance(9, 1_060, RETENTION_MS));
        assertEquals(1_000, horizon.syncedAtMs());

        assertEquals(needsAudit, horizon.advance(10, caughtUpAtMs, RETENTION_MS));
        assertEquals(needsAudit ? TombstoneHorizon.LONG_AGO_MS : 1_050, horizon.syncedAtMs());
    }

    @Test
    void advancesOnlyOnceTheAuditHasPassed() {
        horizon.onSourceEnd(1_050, 10);
        horizon.onDoubt();
        assertTrue(horizon.advance(10, 1_060, RETENTION_MS));
        horizon.onAuditStarted();
        assertTrue(horizon.advance(10, 1_070, RETENTION_MS));
        assertEquals(TombstoneHorizon.LONG_AGO_MS, horizon.syncedAtMs());

        horizon.onAuditPassed();
        assertEquals(1_050, horizon.syncedAtMs());
    }
}
