package dev.balsa.common.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Random;
import org.junit.jupiter.api.Test;

class BackoffTest {
    @Test
    void startsAtZeroThenDoublesUpToLimit() {
        Backoff backoff = new Backoff(50, 1_000, new Random(1));
        for (int round = 0; round < 100; round++) {
            assertEquals(0, backoff.equalJitterNanos(0));
            int failures = 0;
            for (long pause : new long[] {50, 100, 200, 400, 800, 1_000, 1_000}) {
                double drawn = backoff.equalJitterNanos(++failures) / 1e6;
                assertTrue(drawn >= pause / 2 && drawn <= pause, drawn + " for " + pause);
            }
        }
    }

    @Test
    void delayWithoutJitterDoublesUpToTheMaximumAndNeverOverflows() {
        assertEquals(100, Backoff.exponential(100, 500, 0));
        assertEquals(100, Backoff.exponential(100, 500, 1));
        assertEquals(400, Backoff.exponential(100, 500, 3));
        assertEquals(500, Backoff.exponential(100, 500, 4));
        assertEquals(50, Backoff.exponential(100, 50, 1));
        assertEquals(Long.MAX_VALUE, Backoff.exponential(100, Long.MAX_VALUE, Integer.MAX_VALUE));
        assertEquals(0, Backoff.exponential(0, 500, Integer.MAX_VALUE));
    }
}
