package dev.balsa.chaos.check;

import java.util.Map;

/**
 * The totals of a run.
 *
 * @param operations records sent plus records returned
 * @param recordsUnknown records sent with an unknown outcome
 * @param faults injected faults by kind
 * @param lostWithLeader acks=1 records lost in a failover, which is allowed
 * @param copiesWithoutIdempotence duplicates from non-idempotent retries
 * @param acknowledgedSends acknowledged sends by partition
 */
public record RunStatistics(
        long durationNs,
        long operations,
        long recordsSent,
        long recordsAcknowledged,
        long recordsRejected,
        long recordsUnknown,
        long recordsReturned,
        int faultCount,
        Map<String, Integer> faults,
        int elections,
        long lostWithLeader,
        long copiesWithoutIdempotence,
        Map<String, Long> acknowledgedSends) {}
