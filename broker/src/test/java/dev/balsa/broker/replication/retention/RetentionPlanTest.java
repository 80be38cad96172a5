package dev.balsa.broker.replication.retention;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.log.SegmentExtent;
import java.util.List;
import org.junit.jupiter.api.Test;

class RetentionPlanTest {
    private static final long NONE = RetentionPlan.NONE;
    private static final long NEVER = Long.MAX_VALUE;
    /** Three closed segments of 100 bytes and ten records, and the active one with five. */
    private static final List<SegmentExtent> EXTENTS = List.of(
            new SegmentExtent(0, 10, 100, 1_000, 1_900),
            new SegmentExtent(10, 20, 100, 2_000, 2_900),
            new SegmentExtent(20, 30, 100, 3_000, 3_900),
            new SegmentExtent(30, 35, 50, 4_000, 4_500));

    private static RetentionPlan plan(long retentionMs, long retentionBytes, long segmentMs, long logStart, long now) {
        return RetentionPlan.of(
                EXTENTS,
                new RetentionPolicy(retentionMs, retentionBytes, 1_000, segmentMs),
                logStart,
                1_000,
                now,
                NEVER);
    }

    @Test
    void unlimitedRetentionPlansNothing() {
        RetentionPlan plan = plan(-1, -1, 10_000, 0, 5_000);
        assertFalse(plan.rolls());
        assertFalse(plan.advancesLogStart());
        assertEquals(
                new RetentionPlan(NONE, NONE),
                RetentionPlan.of(List.of(), new RetentionPolicy(0, 0, 1_000, 1), 0, 1_000, 5_000, NEVER));
    }

    @Test
    void aLogWithoutSegmentsAdoptsTheSegmentSizeBeforeItsFirstRecord() {
        assertEquals(
                new RetentionPlan(1, NONE),
                RetentionPlan.of(List.of(), new RetentionPolicy(0, 0, 1, 1), 0, 1_000, 5_000, NEVER));
    }

    @Test
    void shareEntriesCountOnlyTowardLocalRetention() {
        List<SegmentExtent> drained = List.of(
                new SegmentExtent(0, 10, 100, 1, 1),
                new SegmentExtent(10, 20, 1_000, 2, 2, 900),
                new SegmentExtent(20, 20, 1_000, 3, 3, 1_000));

        assertFalse(RetentionPlan.of(drained, new RetentionPolicy(-1, 101, 1_000, NEVER), 0, 1_000, 5, NEVER)
                .advancesLogStart());
        assertEquals(20, new TieringPolicy(TieringPolicy.Mode.UPLOAD, -1, 101).expiredOffset(drained, 5, NEVER));
    }

    @Test
    void segmentsExpireByNewestEntry() {
        assertEquals(NONE, plan(1_000, -1, 10_000, 0, 2_900).logStartOffset());
        assertEquals(10, plan(1_000, -1, 10_000, 0, 2_901).logStartOffset());
        assertEquals(20, plan(1_000, -1, 10_000, 0, 4_000).logStartOffset());
        assertEquals(NONE, plan(1_000, -1, 10_000, 20, 4_000).logStartOffset(), "already at that offset");
        assertEquals(NONE, plan(1_000, -1, 10_000, 25, 4_000).logStartOffset(), "already beyond that offset");
    }

    @Test
    void expiredActiveSegmentRollsInsteadOfBeingDeleted() {
        RetentionPlan plan = plan(1_000, -1, 10_000, 0, 9_000);
        assertEquals(30, plan.logStartOffset());
        assertEquals(0, plan.rollSegmentBytes());
        assertFalse(plan(1_000, -1, 10_000, 0, 5_400).rolls());
    }

    @Test
    void deletesOldestSegmentsAboveRetentionBytes() {
        assertEquals(NONE, plan(-1, 251, 10_000, 0, 5_000).logStartOffset());
        assertEquals(10, plan(-1, 250, 10_000, 0, 5_000).logStartOffset());
        assertEquals(20, plan(-1, 150, 10_000, 0, 5_000).logStartOffset());
        assertEquals(30, plan(-1, 0, 10_000, 0, 5_000).logStartOffset());
    }

    @Test
    void segmentRollsByAgeOfItsFirstEntryAndOnlyWithARecord() {
        assertEquals(NONE, plan(-1, -1, 1_000, 0, 4_999).rollSegmentBytes());
        assertEquals(0, plan(-1, -1, 1_000, 0, 5_000).rollSegmentBytes());
        List<SegmentExtent> empty = List.of(new SegmentExtent(30, 30, 50, 4_000, 4_500));
        assertFalse(RetentionPlan.of(empty, new RetentionPolicy(-1, -1, 1_000, 1), 0, 1_000, 99_000, NEVER)
                .rolls());
    }

    @Test
    void segmentDatedInTheFutureAgesFromTheStartOfItsSuccessor() {
        RetentionPolicy policy = new RetentionPolicy(1_000, -1, 1_000, NEVER);
        SegmentExtent future = new SegmentExtent(0, 10, 100, 1_000, 900_000);
        assertEquals(new RetentionPlan(0, NONE), RetentionPlan.of(List.of(future), policy, 0, 1_000, 5_000, 6_000));

        List<SegmentExtent> rolled = List.of(future, new SegmentExtent(10, 10, 50, 5_000, 5_500));
        assertEquals(new RetentionPlan(NONE, NONE), RetentionPlan.of(rolled, policy, 0, 1_000, 6_000, 7_000));
        assertEquals(new RetentionPlan(NONE, 10), RetentionPlan.of(rolled, policy, 0, 1_000, 6_001, 7_000));
    }

    @Test
    void segmentSizeChangeTriggersRoll() {
        RetentionPlan plan =
                RetentionPlan.of(EXTENTS, new RetentionPolicy(-1, -1, 2_000, 10_000), 0, 1_000, 5_000, NEVER);
        assertEquals(2_000, plan.rollSegmentBytes());
    }

    @Test
    void rejectsOutOfRangePolicies() {
        assertThrows(IllegalArgumentException.class, () -> new RetentionPolicy(-2, -1, 1, 1));
        assertThrows(IllegalArgumentException.class, () -> new RetentionPolicy(-1, -1, 0, 1));
    }
}
