package dev.balsa.mirror;

import static dev.balsa.proto.v1.MirrorState.MIRROR_STATE_COPYING;
import static dev.balsa.proto.v1.MirrorState.MIRROR_STATE_STOPPED;
import static dev.balsa.proto.v1.MirrorState.MIRROR_STATE_WAITING;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.mirror.Source.Bounds;
import dev.balsa.proto.v1.MirrorTopic;
import org.junit.jupiter.api.Test;

class PartitionStateTest {
    private static final Bounds SOURCE = new Bounds(0, 10, 10, 3);

    private final PartitionState partition = new TopicState(
                    MirrorTopic.newBuilder().setTopic("t").setPartitions(1).build(), MirrorSettings.Tuning.DEFAULT)
            .partitions()
            .getFirst();

    private void positionAt(long endOffset) {
        partition.onCopyEnd(endOffset);
        partition.onSource(SOURCE, 0);
        partition.position(SOURCE);
    }

    @Test
    void copiesOnlyWhileTheSourceIsKnown() {
        assertEquals(MIRROR_STATE_WAITING, partition.report(0).getState());
        positionAt(10);
        assertEquals(MIRROR_STATE_COPYING, partition.report(0).getState());
        assertEquals(MIRROR_STATE_WAITING, partition.report(20_000).getState());
    }

    @Test
    void aFailedWriteStaysVisibleUntilOneSucceeds() {
        positionAt(5);
        partition.fail(MirrorException.unavailable("the disk is full"), 0);
        positionAt(5);
        assertEquals("the disk is full", partition.report(0).getDetail());
        partition.onCopyEnd(6);
        assertEquals(MIRROR_STATE_COPYING, partition.report(0).getState());
    }

    @Test
    void onlyAnUninterruptedSuspicionStops() {
        assertFalse(partition.suspect("short", 0, 100));
        partition.fail(MirrorException.unavailable("down"), 50);
        assertFalse(partition.suspect("short", 100, 100));
        assertEquals(MIRROR_STATE_WAITING, partition.report(100).getState());
        assertTrue(partition.suspect("short", 200, 100));
        partition.stopAsDiverged("short");
        positionAt(10);
        assertEquals(MIRROR_STATE_STOPPED, partition.report(200).getState());
        assertFalse(partition.isPositioned());
    }

    @Test
    void theSameEndOfALaterLeaderIsNotReached() {
        positionAt(10);
        assertTrue(partition.hasReached(SOURCE));
        assertFalse(partition.hasReached(new Bounds(0, 10, 10, 4)));
    }
}
