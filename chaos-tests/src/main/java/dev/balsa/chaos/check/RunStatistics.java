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
        TransactionOutcomes transactions,
        Map<String, Long> acknowledgedSends) {
    /** @param other transactions that were abandoned or whose outcome is unknown */
    public record TransactionOutcomes(long committed, long aborted, long other) {
        public TransactionOutcomes plus(TransactionOutcomes more) {
            return new TransactionOutcomes(committed + more.committed, aborted + more.aborted, other + more.other);
        }

        public long total() {
            return committed + aborted + other;
        }

        @Override
        public String toString() {
            return committed + " transactions committed, " + aborted + " aborted, " + other + " abandoned or unknown";
        }
    }
}
