package dev.balsa.broker.bootstrap;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import java.util.Arrays;
import org.junit.jupiter.api.Test;

class GossipScheduleTest {
    private static final int INTERVAL_MS = 2_000;
    private static final int INTERVALS = 30;

    @Test
    void everyPeerOfASmallClusterReceivesAllLineagesInEveryInterval() {
        assertMessagesPerInterval(2, 2);
        assertMessagesPerInterval(8, 8);
    }

    @Test
    void peersOfALargeClusterTakeTurns() {
        assertMessagesPerInterval(8, 96);
    }

    private static void assertMessagesPerInterval(int expected, int peers) {
        int[] messages = new int[INTERVALS];
        for (int peer = 1; peer <= peers; peer++) {
            for (long nowMs = ProbeSchedule.nextGossipMs(0, peer, peers);
                    nowMs <= (long) INTERVALS * INTERVAL_MS;
                    nowMs = ProbeSchedule.nextGossipMs(nowMs, peer, peers)) {
                messages[(int) (nowMs / INTERVAL_MS) - 1]++;
            }
        }
        int[] even = new int[INTERVALS];
        Arrays.fill(even, expected);
        assertArrayEquals(even, messages);
    }
}
