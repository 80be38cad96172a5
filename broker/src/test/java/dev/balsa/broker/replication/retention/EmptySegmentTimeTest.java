package dev.balsa.broker.replication.retention;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.replication.time.ClusterTime;
import dev.balsa.log.SegmentExtent;
import java.util.List;
import org.junit.jupiter.api.Test;

class EmptySegmentTimeTest {
    private static final long FUTURE_MS = 900_000_000;
    private static final RetentionPolicy ONE_SECOND = new RetentionPolicy(1_000, -1, 1_000, Long.MAX_VALUE);

    private final EmptySegmentTime emptySegment = new EmptySegmentTime();

    @Test
    void misdatedRecordsOfAnIdlePartitionAgeFromTheFirstCheck() {
        assertEquals(RetentionPlan.NONE, logStart(10, 5_000));
        assertEquals(RetentionPlan.NONE, logStart(10, 6_000));
        assertEquals(10, logStart(10, 6_001));
    }

    @Test
    void laterRecordsDoNotInheritThatAge() {
        assertEquals(RetentionPlan.NONE, logStart(10, 5_000));
        assertEquals(RetentionPlan.NONE, logStart(20, 7_000));
        assertEquals(20, logStart(20, 8_001));
    }

    /** Plans retention for a closed segment and an active one without records, both dated in the future. */
    private long logStart(long endOffset, long nowMs) {
        ClusterTime time = ClusterTime.of(nowMs);
        List<SegmentExtent> extents = List.of(
                new SegmentExtent(0, endOffset, 100, FUTURE_MS, FUTURE_MS),
                new SegmentExtent(endOffset, endOffset, 50, FUTURE_MS, FUTURE_MS));
        return RetentionPlan.of(
                        emptySegment.correct(extents, time), ONE_SECOND, 0, 1_000, nowMs, time.plausibleUntilMs())
                .logStartOffset();
    }
}
