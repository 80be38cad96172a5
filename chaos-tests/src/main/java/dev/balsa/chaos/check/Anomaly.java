package dev.balsa.chaos.check;

/** The anomalies that the checkers detect, each with the property it violates. */
public enum Anomaly {
    LOST_WRITE("lost-write", "a record that was acknowledged with acks=all is read by every later complete read"),
    UNSEEN("unseen", "after the last fault is healed, every record acknowledged with acks=all is read to the end"),
    LOST_LEADER_WRITE(
            "lost-leader-write", "a record acknowledged with acks=1 survives unless another broker is elected"),
    UNREAD("unread", "a record returned to one consumer is returned to every later consumer"),
    DUPLICATE("duplicate", "an idempotent producer's record is in the log once; with acks=0 at most once"),
    INCONSISTENT_OFFSETS("inconsistent-offsets", "an offset of a partition always identifies the same record"),
    REJECTED_WRITE_SEEN("rejected-write-seen", "a rejected record is never read"),
    INVENTED_RECORD("invented-record", "every record read was previously sent to that partition, byte for byte"),
    WEAK_ACKNOWLEDGEMENT("weak-acknowledgement", "an acknowledgement meets the requested acks level"),
    MISPLACED_APPEND("misplaced-append", "a conditional append gets the offset that it expects"),
    INTERNAL_NONMONOTONIC_POLL("internal-nonmonotonic-poll", "a poll returns records in log order"),
    INTERNAL_POLL_SKIP("internal-poll-skip", "a poll returns consecutive records"),
    NONMONOTONIC_POLL("nonmonotonic-poll", "a poll resumes after the previous poll"),
    POLL_SKIP("poll-skip", "no record is skipped between two polls"),
    STALLED_SESSION("stalled-session", "a fetch session returns a committed record or an error within 5 s of polling"),
    INTERNAL_NONMONOTONIC_SEND(
            "internal-nonmonotonic-send", "the records of one idempotent call keep their order in the log"),
    NONMONOTONIC_SEND("nonmonotonic-send", "the calls of one idempotent producer keep their order in the log"),
    NONLINEAR_ORDER(
            "nonlinear-order", "a record sent after another was acknowledged with acks=all has a higher offset"),
    HIGH_WATERMARK_REGRESS("high-watermark-regress", "the high watermark seen by a consumer never decreases"),
    READ_PAST_HIGH_WATERMARK("read-past-high-watermark", "a read returns committed records only"),
    STALE_END_OFFSET("stale-end-offset", "an end offset covers every record acknowledged before the request"),
    STALE_LEADER_FETCH(
            "stale-leader-fetch", "a LEADER fetch is stale for at most one election timeout after a leader change"),
    DUAL_OWNER("dual-owner", "a partition has one owner in a group at a time"),
    STALE_COMMIT("stale-commit", "a commit from a member that has lost the partition is rejected"),
    OFFSET_REGRESS("offset-regress", "a committed offset decreases only through an explicit reset"),
    COMMITTED_TOO_FAR("committed-too-far", "automatic commits cover only processed records"),
    TORN_TRANSACTION("torn-transaction", "all records and offsets of a transaction take effect, or none"),
    ABORTED_READ("aborted-read", "a committed read never returns a record or offset of an aborted transaction"),
    PREMATURE_READ(
            "premature-read", "a committed read returns nothing of a transaction before its commit is requested"),
    READ_CYCLE("read-cycle", "transactions do not read each other's records in a cycle"),
    FENCING_VIOLATION(
            "fencing-violation", "a producer commits nothing after another has taken over its transactional id"),
    HANGING_TRANSACTION("hanging-transaction", "a healthy cluster ends a transaction within its timeout plus 5 s"),
    WRONG_KEY(
            "wrong-key",
            "every replica of a compacted partition holds the latest value of each key and no deleted key"),
    EARLY_TOMBSTONE_REMOVAL("early-tombstone-removal", "a tombstone stays readable for delete.retention.ms"),
    WRONG_BACKUP("wrong-backup", "a backup verifies, and restores one consistent cut of the original"),
    WRONG_DELIVERY(
            "wrong-delivery", "a queue locks each record and key for one consumer, and finishes every record once"),
    NONLINEAR_REGISTER("nonlinear-register", "metadata reads and writes are linearizable"),
    TWO_LEADERS("two-leaders", "a term has one leader"),
    FALSE_HEALTH("false-health", "a cluster that reports itself healthy survives the loss of any one broker"),
    UNREPORTED_LOSS("unreported-loss", "cluster health reports every loss caused by a rollback that had no witness"),
    UNEXPECTED_EXIT("unexpected-exit", "a broker exits or a replica halts only because of the harness or a fault"),
    SLOW_RECOVERY("slow-recovery", "every partition acknowledges again soon after all faults are healed");

    private final String text;
    private final String property;

    Anomaly(String text, String property) {
        this.text = text;
        this.property = property;
    }

    /** Returns the name used in reports. */
    public String text() {
        return text;
    }

    /** Returns the property that this anomaly violates. */
    public String property() {
        return property;
    }

    /** Whether this anomaly is an incorrect result (safety), as opposed to a slow or stopped broker (liveness). */
    public boolean violatesSafety() {
        return this != SLOW_RECOVERY
                && this != STALLED_SESSION
                && this != HANGING_TRANSACTION
                && this != UNEXPECTED_EXIT;
    }
}
