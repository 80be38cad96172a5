package dev.balsa.broker.partition.compaction;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.partition.state.CompactionState;
import dev.balsa.broker.replication.retention.CompactionPolicy;
import dev.balsa.broker.replication.time.ClusterTime;
import dev.balsa.log.CompactedFile;
import dev.balsa.log.CompactedPrefix;
import dev.balsa.log.SegmentExtent;
import java.util.List;
import org.junit.jupiter.api.Test;

class CompactionPlanTest {
    private static final long NEVER = Long.MAX_VALUE;

    /** Offsets 0 to 100 are compacted into 300 bytes, with a tombstone at 50 whose values went at time 1,000. */
    private static final CompactedPrefix PREFIX = CompactedPrefix.NONE
            .replace(0, 100, List.of(new CompactedFile(1, 0, 100, 300, 0, 0, 50, 0, 0, 0)))
            .cleanedTo(100, 1_000);

    private static final List<SegmentExtent> SEGMENTS = List.of(
            new SegmentExtent(0, 100, 5_000, 0, 900),
            new SegmentExtent(100, 200, 100, 1_000, 1_900),
            new SegmentExtent(200, 300, 100, 2_000, 2_900),
            new SegmentExtent(300, 310, 9_000, 3_000, 3_100));

    @Test
    void startsAtTheDirtyRatioOfTheClosedSegments() {
        assertEquals(new CompactionPlan(false, 100, 0), plan(new CompactionPolicy(NEVER, 0, NEVER, 0.41), 310, 4_000));
        assertEquals(new CompactionPlan(false, 300, 0), plan(new CompactionPolicy(NEVER, 0, NEVER, 0.4), 310, 4_000));
    }

    @Test
    void stopsBeforeTheLimitAndBeforeYoungRecords() {
        assertEquals(
                200, plan(new CompactionPolicy(NEVER, 0, NEVER, 0), 299, 4_000).boundaryOffset());
        assertEquals(
                200,
                plan(new CompactionPolicy(NEVER, 1_101, NEVER, 0), 310, 4_000).boundaryOffset());
        assertEquals(
                300,
                plan(new CompactionPolicy(NEVER, 1_100, NEVER, 0), 310, 4_000).boundaryOffset());
    }

    @Test
    void theMaximumLagOverridesTheRatioAndRollsTheActiveSegment() {
        assertEquals(new CompactionPlan(false, 100, 0), plan(new CompactionPolicy(NEVER, 0, 3_001, 1), 310, 4_000));
        assertEquals(new CompactionPlan(false, 300, 0), plan(new CompactionPolicy(NEVER, 0, 3_000, 1), 310, 4_000));
        assertEquals(new CompactionPlan(true, 300, 0), plan(new CompactionPolicy(NEVER, 0, 1_000, 1), 310, 4_000));
        assertEquals(new CompactionPlan(true, 300, 0), plan(new CompactionPolicy(NEVER, 500, 1_500, 1), 310, 4_000));
    }

    @Test
    void appendTimesInTheFutureDoNotStopCompaction() {
        assertEquals(new CompactionPlan(true, 300, 0), plan(new CompactionPolicy(NEVER, 0, 500, 1), 310, 0));
    }

    @Test
    void aTombstoneAgesFromTheRemovalOfItsValues() {
        assertEquals(
                0, plan(new CompactionPolicy(3_001, 0, NEVER, 1), 310, 4_000).tombstoneOffset());
        assertEquals(
                100, plan(new CompactionPolicy(3_000, 0, NEVER, 1), 310, 4_000).tombstoneOffset());
    }

    private static CompactionPlan plan(CompactionPolicy policy, long limitOffset, long nowMs) {
        return CompactionPlan.of(
                new CompactionPlan.Log(SEGMENTS, PREFIX, 0, limitOffset),
                new CompactionState(100, 0, 0, 100),
                policy,
                ClusterTime.of(nowMs));
    }
}
