package dev.balsa.raft.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class HeartbeatRoundsTest {
    private final HeartbeatRounds rounds = new HeartbeatRounds(Replicas.SETTINGS);

    @Test
    void recordsSendTick() {
        assertEquals(0, rounds.latest());
        assertFalse(rounds.isKnown(0));
        for (int i = 1; i <= 100; i++) {
            assertEquals(i, rounds.begin(2L * i));
            assertEquals(2L * i, rounds.sentTick(i));
        }
        assertEquals(198, rounds.sentTick(99));
        assertFalse(rounds.isKnown(101), "not sent yet");
        assertFalse(rounds.isKnown(1), "evicted");
        assertFalse(rounds.isKnown(-1));
    }

    @Test
    void tracksPeriodicRoundsSeparately() {
        assertEquals(0, rounds.latestPeriodic());
        assertEquals(1, rounds.beginPeriodic(0));
        rounds.begin(1);
        rounds.begin(1);
        assertEquals(1, rounds.latestPeriodic());
        assertEquals(4, rounds.beginPeriodic(2));
        assertEquals(4, rounds.latestPeriodic());
        assertEquals(4, rounds.latest());
    }

    /** Otherwise responses that confirm a quorum within the timeout would be discarded. */
    @Test
    void retainsRoundsForMaxElectionTimeout() {
        int retained = Replicas.SETTINGS.electionTicksMax() / Replicas.SETTINGS.heartbeatTicks();
        for (int i = 1; i <= 1_000; i++) {
            rounds.begin(i);
        }
        assertTrue(rounds.isKnown(1_000 - retained));
        assertEquals(1_000 - retained, rounds.sentTick(1_000 - retained));
    }

    @Test
    void overwrittenRoundStartsNoLease() {
        HeartbeatRounds ring = new HeartbeatRounds(Replicas.SETTINGS);
        assertFalse(ring.isKnown(0));
        for (long tick = 1; tick < 100; tick++) {
            assertTrue(ring.isKnown(ring.begin(tick)));
            for (long round = 1; round <= ring.latest(); round++) {
                assertTrue(!ring.isKnown(round) || ring.sentTick(round) == round);
            }
        }
    }
}
