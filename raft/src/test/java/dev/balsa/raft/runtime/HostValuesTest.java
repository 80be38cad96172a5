package dev.balsa.raft.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Effects;
import dev.balsa.raft.core.RaftCore;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.log.RecoveredLog;
import dev.balsa.raft.membership.Configuration;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class HostValuesTest {
    @Test
    void settingsAcceptTheSmallestValues() {
        HostSettings smallest = new HostSettings(1, 1, 1, 1, 1, 1, 1, 1);
        assertEquals(1, smallest.tickNanos());
        assertEquals(4, HostSettings.forCores(8).loops());
    }

    @Test
    void electionCountsAddUp() {
        assertEquals(new ElectionCounts(4, 6), new ElectionCounts(1, 2).plus(new ElectionCounts(3, 4)));
    }

    @Test
    void absentThrottleAppliesToNoLearner() {
        ReplicaId learner = new ReplicaId(1, new UUID(1, 1));
        assertFalse(CatchUpThrottle.NONE.appliesTo(RaftGroupId.METADATA, learner));
        assertFalse(CatchUpThrottle.NONE.isMoveTarget(RaftGroupId.METADATA, learner));
        assertTrue(CatchUpThrottle.NONE.tryAcquire(1));
    }

    @Test
    void listenerNeedsTheTicksOfBothOfItsParts() {
        NextTick polled = new NextTick(5, true, true);
        assertEquals(polled, NextTick.NEVER.and(polled));
        assertEquals(polled, polled.and(NextTick.NEVER));
        assertEquals(NextTick.NOW, NextTick.NEVER.and(NextTick.NOW));
    }

    @Test
    void lagShrinksOnlyBelowItsLowestValue() {
        LagTrend trend = new LagTrend();
        trend.onStep(5);
        assertFalse(trend.isShrinking(5));
        assertTrue(trend.isShrinking(4));
    }

    @Test
    void replicasAreOrderedByBrokerAndIncarnation() {
        ReplicaId replica = new ReplicaId(1, new UUID(0, 2));
        assertTrue(replica.compareTo(new ReplicaId(2, new UUID(0, 1))) < 0);
        assertTrue(replica.compareTo(new ReplicaId(1, new UUID(0, 1))) > 0);
        assertEquals("1/00000000 g7", replica + " " + new RaftGroupId(7));
    }

    @Test
    void stepWithoutProgressQueuesNoEvent() {
        ReplicaId self = new ReplicaId(1, new UUID(1, 1));
        RaftCore core = new RaftCore(
                RaftSettings.DEFAULT, self, RecoveredLog.empty(Configuration.EMPTY), new TestEntries(), new Random(1));
        ListenerEventQueue events = new ListenerEventQueue(core, new Effects());
        assertFalse(events.isEmpty());
        assertInstanceOf(ListenerEvent.RoleChanged.class, events.poll());
        events.observe();
        assertTrue(events.isEmpty());
    }
}
