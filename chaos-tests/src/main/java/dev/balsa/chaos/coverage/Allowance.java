package dev.balsa.chaos.coverage;

/**
 * Every exception that a checker accepts. Each quotes the line of {@code docs/reference/guarantees.md} that tells users
 * of it, so that a checker cannot be relaxed without weakening a guarantee in public. Runs count each use.
 */
public enum Allowance implements Counter {
    /** A record with acks=1 is lost in a failover, or with the disk of its leader. */
    LOST_WITH_LEADER("A restart of the leader, unless another replica is elected first."),

    /** A retry without idempotence writes a record twice. */
    DUPLICATE_WITHOUT_IDEMPOTENCE("A retry without idempotence can write a record twice."),

    /** A follower reports a lower high watermark than another replica did. */
    FOLLOWER_HIGH_WATERMARK("The high watermark may lag, and decrease between replicas."),

    /** The order of a poll is not checked for a partition that is assigned, revoked or moved during it. */
    POLL_DURING_SEEK("A poll that overlaps a seek or a rebalance may return records from either position."),

    /** After a commit with an unknown outcome, a non-member changes its group, and a Kafka member changes its id. */
    LATE_COMMIT("If its outcome is unknown, it may take effect after a later commit"),

    /** The records of a transaction are not adjacent in a partition. */
    INTERLEAVED_TRANSACTIONS("Concurrent transactions interleave"),

    /** A request fails after a healthy verdict, and a retry succeeds within 15 s. */
    RETRY_IN_HEALTHY_CLUSTER("retries succeed within 15 s"),

    /** The operator treats a cluster as healthy whose only problem is a clock that the run has set wrong. */
    WRONG_CLOCK_IN_HEALTH("A minority of wrong clocks does not affect availability"),

    /** The metadata log does not quiesce in a cluster with observers or an object store. */
    AWAKE_METADATA_LOG("The metadata log does not quiesce if it has observers or the cluster uses an object store."),

    /** A record disappears up to 2 s before it is due. */
    EXPIRY_WITHIN_TOLERANCE("That time is accurate to 2 s."),

    /** After a majority of the clocks was wrong, data expires early by up to their error. */
    EXPIRY_BY_WRONG_MAJORITY("Data then expires early by that much."),

    /** After a majority of the clocks was wrong by more than a run can wait, expiry and compaction are not awaited. */
    EXPIRY_PAUSED("expiry and compaction can be late by up to twice the size of the jump"),

    /** A read of a compacted partition that outlasts delete.retention.ms is repeated before it counts as wrong. */
    SLOW_COMPACTED_READ("A consumer that takes longer than `delete.retention.ms`"),

    /** A restored compacted partition or its original lacks a record that compaction may have removed. */
    COMPACTED_RESTORE("a compacted partition may lack the records that compaction removes"),

    /** A lock or a delay ends up to 5 % early. */
    TIMER_TOLERANCE("Locks and delays end at most 5 % early"),

    /** A delay ends early if a leader changes during it, after a majority of the clocks was wrong. */
    DELAY_AFTER_CLOCK_JUMP("A delay can end early if the leader changes during it"),

    /** A delivery count skips one attempt for each share session that was lost meanwhile. */
    ATTEMPT_LOST_WITH_SESSION("a lost share session or response uses up an attempt that no consumer has seen"),

    /** Without key order, a lock of a share session ends with its connection or its leader. */
    UNLOCKED_WITH_SESSION(
            "the locks of a share session end when its connection is lost or the partition's leader changes"),

    /** The locks and skipped counts of records that a client library has prefetched are not checked. */
    UNLOCKED_BY_LIBRARY("A client library may release records that it has prefetched"),

    /** The dead-letter topic has more than one copy of a record. */
    REPEATED_DEAD_LETTER("A dead-letter record can be written more than once."),

    /** The backlog of a queue is only required to reach 0. */
    ESTIMATED_BACKLOG("The backlog is an estimate"),

    /** A queue's totals are too low, after a replica has lost the state from before its oldest segment. */
    RESTARTED_TOTALS("The totals of a queue can be too low"),

    /** A last delivery whose lock has expired is repeated with the same count. */
    REPEATED_LAST_DELIVERY("A last delivery is repeated with the same count"),

    /** A forced recovery loses a record that was acknowledged while the survivor lagged. */
    LOST_IN_RECOVERY("continues from the most complete survivor"),

    /** A rollback without a witness loses a record, and health reports the divergence. */
    LOST_IN_ROLLBACK("every peer that knows its newer state is unreachable"),

    /** An operation that overlaps one of these two faults counts as having an unknown outcome. */
    ROLLED_BACK_OPERATION("Any other change that was acknowledged in the lost interval can be lost too"),

    /** A group that committed during one of these two faults has an offset beyond the end of its partition. */
    OFFSET_OF_LOST_RECORD("unless its consumers kept running"),

    /** After one of these two faults, a queue accounts only for the later records, and its totals are not checked. */
    QUEUE_BEFORE_ROLLBACK("such as an offset commit, a queue's acknowledgement or an ACL"),

    /** A transaction that overlaps one of these two faults is incomplete or repeated. */
    TORN_BY_ROLLBACK("Recovery from a lost majority can tear the latest transactions."),

    /** A transaction that begins during a rollback without a witness is committed by a later one of its id. */
    COMMITTED_BY_REPEATED_EPOCH("its transaction can commit the records of an unfinished one from that interval"),
    /** Records that were deleted during one of these two faults return, and the operator deletes them again. */
    RETURNED_RECORDS("Records and topics that were deleted in that interval return."),

    /** After one of these two faults, the operator has to confirm the ownership of the object store. */
    STORE_TAKEOVER("deletes no objects and takes no backups until you set `object.store.takeover`"),

    /** The objects of a topic whose creation was lost stay in the store. */
    ORPHANED_OBJECTS("The objects of a topic whose creation was lost stay in the store."),
    /** A segment is released, or a backup completed, while all nodes that see another store are down or cut off. */
    STORE_OF_DEAD_NODE("A node that is down has no say"),
    /** A batch with sequence 0 is written again after its producer has expired. */
    DUPLICATE_AFTER_EXPIRY("a retry of a batch with sequence 0 is written again"),
    /** A copy of a WriteTransaction request commits again after its transactional id has expired. */
    COMMIT_REPEATED_AFTER_EXPIRY("however often it is retried before the id expires"),
    /** A committed offset is gone once it is older than the retention of offsets. */
    OFFSETS_EXPIRED_WHEN_IDLE("its group stays empty for longer than `offsets.retention.minutes`"),
    /** A clock that is ahead just after all nodes were down makes producers expire early by that much. */
    PRODUCERS_FORGOTTEN_AFTER_RESTART("So does one clock that is that far ahead after all nodes have restarted"),
    /** A start on a full disk fails if the broker is new, or if the disk was filled after a power cut. */
    START_NEEDS_SPACE("unless it is new, or another program has filled the disk after a power cut"),
    /** The operator replaces the disk of a broker whose corrupt range no peer can supply. */
    UNREPAIRABLE_RANGE("if it has to replay corrupt entries that the other replicas have deleted");

    private final String guarantee;

    Allowance(String guarantee) {
        this.guarantee = guarantee;
    }

    /** Returns the words of {@code guarantees.md} that state the exception. */
    public String guarantee() {
        return guarantee;
    }
}
