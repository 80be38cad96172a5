package dev.balsa.chaos.coverage;

/**
 * Every exception that a checker accepts. Runs count each use. An entry says why the product cannot be fixed instead,
 * and quotes the line that tells users of it, so that a checker cannot be relaxed in private.
 */
public enum Allowance implements Counter {
    // ---- ordinary semantics ----

    /** A record with acks=1 is lost in a failover, or with the disk of its leader. */
    LOST_WITH_LEADER(
            Kind.ORDINARY,
            "A restart of the leader, unless another replica is elected first.",
            "The producer has asked not to wait for a second copy."),

    /** A retry without idempotence writes a record twice. */
    DUPLICATE_WITHOUT_IDEMPOTENCE(
            Kind.ORDINARY,
            "A retry without idempotence can write a record twice.",
            "Without a producer id and a sequence, a retry looks like a new record."),

    /** A batch with sequence 0 is written again after its producer has expired. */
    DUPLICATE_AFTER_EXPIRY(
            Kind.ORDINARY,
            "a retry of a batch with sequence 0 is written again",
            "Producer state must be bounded, and a first batch looks like that of a new producer."),

    /** A follower reports a lower high watermark than another replica did. */
    FOLLOWER_HIGH_WATERMARK(
            Kind.ORDINARY,
            "The high watermark may lag, and decrease between replicas.",
            "A follower learns of commits later; asking the leader would defeat reading from it."),

    /** The order of a poll is not checked for a partition that is assigned, revoked or moved during it. */
    POLL_DURING_SEEK(
            Kind.ORDINARY,
            "A poll that overlaps a seek or a rebalance may return records from either position.",
            "The two calls are concurrent, so either order is correct."),

    /** A read of a compacted partition that outlasts delete.retention.ms is repeated before it counts as wrong. */
    SLOW_COMPACTED_READ(
            Kind.ORDINARY,
            "A consumer that takes longer than `delete.retention.ms`",
            "Tombstones must go at some time, and brokers do not know who is still reading."),

    /** After a commit with an unknown outcome, a Kafka member changes its id. */
    UNORDERED_KAFKA_COMMIT(
            Kind.ORDINARY,
            "If its outcome is unknown, it may take effect after a later commit",
            "Kafka's OffsetCommit has no field that orders the commits of a client."),

    /** A committed offset is gone once it is older than the retention of offsets. */
    OFFSETS_EXPIRED_WHEN_IDLE(
            Kind.ORDINARY,
            "its group stays empty for longer than `offsets.retention.minutes`",
            "Abandoned groups must not use memory forever, and the operator sets the time."),

    /** The records of a transaction are not adjacent in a partition. */
    INTERLEAVED_TRANSACTIONS(
            Kind.ORDINARY,
            "Concurrent transactions interleave, and their order may differ",
            "Adjacent records would need a lock on the partition for the whole transaction."),

    /** A copy of a WriteTransaction request commits again after its transactional id has expired. */
    COMMIT_REPEATED_AFTER_EXPIRY(
            Kind.ORDINARY,
            "however often it is retried before the id expires",
            "The state of transactional ids must be bounded, and an expired id looks like a new one."),

    /** Compaction removes a record that a consumer has only returned, and no total counts it. */
    COMPACTED_BEFORE_DELIVERY(
            Kind.ORDINARY,
            "Compaction can remove a record that was never delivered, or only returned",
            "The queue keeps no state for such a record, and a gap does not show what it held."),

    /** The backlog of a queue is only required to reach 0. */
    ESTIMATED_BACKLOG(
            Kind.ORDINARY,
            "The backlog is an estimate",
            "An exact number would need a read of every record that the queue has not reached."),

    /** Without key order, a lock of a share session ends with its connection or its leader. */
    UNLOCKED_WITH_SESSION(
            Kind.ORDINARY,
            "the locks of a share session end when its connection is lost or the partition's leader changes",
            "Kafka's share consumer drops its records with the session, and would never release them."),

    /** A delivery count skips one attempt for each share session that was lost meanwhile. */
    ATTEMPT_LOST_WITH_SESSION(
            Kind.ORDINARY,
            "a lost share session or response uses up an attempt that no consumer has seen",
            "A broker cannot tell a lost response from a consumer that the record has crashed."),

    /** A last delivery whose lock has expired is repeated with the same count. */
    REPEATED_LAST_DELIVERY(
            Kind.ORDINARY,
            "A last delivery is repeated with the same count",
            "The broker does not know that this record caused the failure, and must not give it up."),

    /** The dead-letter topic has more than one copy of a record. */
    REPEATED_DEAD_LETTER(
            Kind.ORDINARY,
            "A dead-letter record can be written more than once.",
            "The copy and its confirmation go to two logs, and the leader can fail between them."),

    /** A record disappears up to 2 s before it is due. */
    EXPIRY_WITHIN_TOLERANCE(
            Kind.ORDINARY,
            "That time is accurate to 2 s.",
            "Nodes compare their clocks over a network, which bounds the precision."),

    /** A scrub need not cover a topic that is still being restored. */
    NO_SCRUB_DURING_RESTORE(
            Kind.ORDINARY,
            "It covers a restored topic once the restore has ended.",
            "The partition has no final list of segments yet, and serves no client."),

    /** A restored compacted partition or its original lacks a record that compaction may have removed. */
    COMPACTED_RESTORE(
            Kind.ORDINARY,
            "a compacted partition may lack the records that compaction removes",
            "The original and the restored partition compact independently, as their options ask."),

    /** A start on a full disk fails if the broker is new, or if the disk was filled after a power cut. */
    START_NEEDS_SPACE(
            Kind.ORDINARY,
            "unless it is new, or another program has filled the disk after a power cut",
            "The broker has to format its directory or rewrite unsynced segments, and cannot make room."),

    // ---- disasters ----

    /** A forced recovery loses a record that was acknowledged while the survivor lagged. */
    LOST_IN_RECOVERY(
            Kind.DISASTER, "continues from the most complete survivor", "Every disk that had the record is gone."),

    /** An operation that overlaps a forced recovery or a rollback counts as having an unknown outcome. */
    ROLLED_BACK_OPERATION(
            Kind.DISASTER,
            "Any other change that was acknowledged in the lost interval can be lost too",
            "Every change is an entry of some log, and is lost with it like a record."),

    /**
     * After a forced recovery or a rollback, a queue accounts only for the later records, and its totals are not
     * checked.
     */
    QUEUE_BEFORE_ROLLBACK(
            Kind.DISASTER,
            "such as an offset commit, a queue's acknowledgement or an ACL",
            "A queue's state is in the log of its partition, and is lost with it."),

    /** A transaction that overlaps a forced recovery or a rollback is incomplete or repeated. */
    TORN_BY_ROLLBACK(
            Kind.DISASTER,
            "A recovery can tear or abort the latest transactions.",
            "Each log loses a different suffix, and what is lost cannot be completed."),

    /** A group that committed during a forced recovery or a rollback has an offset beyond the end of its partition. */
    OFFSET_OF_LOST_RECORD(
            Kind.DISASTER,
            "unless its consumers kept running",
            "The consumer has read a record that no broker has any more."),

    /** After a forced recovery or a rollback, a mirrored offset is below the one that its group committed. */
    LOWERED_OFFSET(
            Kind.DISASTER,
            "A group whose committed offset is beyond the recovered end resumes at that end",
            "New records take the lost offsets, and the group would otherwise skip them."),

    /** Records that were deleted during a forced recovery or a rollback return, and the operator deletes them again. */
    RETURNED_RECORDS(
            Kind.DISASTER,
            "Records and topics that were deleted in that interval return.",
            "The deletion is lost, and a missing object is no evidence of one."),

    /** After a forced recovery or a rollback, the operator has to confirm the ownership of the object store. */
    STORE_TAKEOVER(
            Kind.DISASTER,
            "deletes no objects and takes no backups until you set `object.store.takeover`",
            "A cluster cannot tell its own lost state from a copy of itself that still runs."),

    /** A rollback without a witness loses a record, and health reports the divergence. */
    LOST_IN_ROLLBACK(
            Kind.DISASTER,
            "every peer that knows its newer state is unreachable",
            "An older copy of a directory looks like one that was only stopped, until a witness returns."),

    /**
     * The records of a transaction that begins during a rollback without a witness become part of a later one of its
     * id, which may commit them. If their request is delayed, they also follow records that were sent after them.
     */
    COMMITTED_BY_REPEATED_EPOCH(
            Kind.DISASTER,
            "its transaction can commit the records of an unfinished one from that interval",
            "The coordinator has forgotten the epoch, and does not know that it was rolled back."),

    /** A delayed record of a transaction that a recovery has orphaned follows records of the next producer. */
    WRITE_TO_ORPHANED_TRANSACTION(
            Kind.DISASTER,
            "accepts delayed requests until it is aborted",
            "No coordinator knows the transaction, so nothing fences it. Its records are never committed."),

    /** After a majority of the clocks was wrong, data expires early by up to their error. */
    EXPIRY_BY_WRONG_MAJORITY(
            Kind.DISASTER, "Data then expires early by that much.", "The cluster has no other source of the time."),

    /** After a majority of the clocks was wrong by more than a run can wait, expiry and compaction are not awaited. */
    EXPIRY_PAUSED(
            Kind.DISASTER,
            "expiry and compaction can be late by up to twice the size of the jump",
            "The cluster cannot tell which of the two times is right, and keeps data when in doubt."),

    /** A delay ends early if a leader changes during it, after a majority of the clocks was wrong. */
    DELAY_AFTER_CLOCK_JUMP(
            Kind.DISASTER,
            "a queue's delay can end early if the leader changes during it",
            "Monotonic clocks do not compare between brokers, so a new leader needs the cluster time."),

    /** A clock that is ahead just after all nodes were down makes producers expire early by that much. */
    PRODUCERS_FORGOTTEN_AFTER_RESTART(
            Kind.DISASTER,
            "If it is ahead after all nodes have restarted, partitions forget idempotent producers early",
            "A partition must date its writes before a majority of the clocks can be asked."),

    /** A segment is released, or a backup completed, while all nodes that see another store are down or cut off. */
    STORE_OF_DEAD_NODE(
            Kind.DISASTER,
            "A node that is down has no say",
            "Waiting for every node would let one failure stop tiering and backups."),

    /** A deleted backup returns, with or without its data, and the operator deletes it again. */
    RETURNED_BACKUP(
            Kind.DISASTER,
            "A deleted backup can return",
            "Its manifest looks like one that an operator has undeleted, which must be kept."),

    // ---- the harness ----

    /** A lock or a delay ends up to 5 % early. */
    TIMER_TOLERANCE(Kind.HARNESS, "", "The checker measures a timer of the broker with the clock of a client."),

    /** The locks and skipped counts of records that a client library has prefetched are not checked. */
    UNLOCKED_BY_LIBRARY(Kind.HARNESS, "", "The checker does not see when a library receives or releases a record."),

    /** Empty fetch responses within 5 s of an error of the object store do not add up to a stalled session. */
    EMPTY_FETCH_AFTER_STORE_ERROR(
            Kind.HARNESS, "", "The reader receives an error between them, which the history cannot record."),

    /** A group that shrinks below three voters during a health check need not survive the loss of a broker. */
    SHRUNK_DURING_HEALTH_CHECK(
            Kind.HARNESS, "", "The checker does not see which replication factor was in force at the verdict."),

    /** The audit of the object store waits over a minute: half a second more per segment of the longest backlog. */
    BACKLOG_OF_UPLOADS(
            Kind.HARNESS, "", "A run can end with hundreds of small segments, which a partition uploads in order."),

    /** The metadata log does not quiesce in a cluster with observers or an object store. */
    AWAKE_METADATA_LOG(Kind.HARNESS, "", "Observers and the controller keep reading that log, so it is not idle."),

    /** A request fails after a healthy verdict, and a retry succeeds within 15 s. */
    RETRY_IN_HEALTHY_CLUSTER(
            Kind.HARNESS,
            "",
            "Leaders also move in a healthy cluster, and the probe has none of the retries of a client."),

    /** The operator treats a cluster as healthy whose only problem is a clock that the run has set wrong. */
    WRONG_CLOCK_IN_HEALTH(Kind.HARNESS, "", "Health is right to report the clock, and the run never corrects it."),

    /** The time for recovery starts once the packets have arrived that were lost four times or more. */
    RETRANSMISSION_AFTER_FAULTS(Kind.HARNESS, "", "TCP's backoff stalls a connection after the loss has ended."),

    /** No relocation starts during a wait for health, and no other move once the wait has used half of its time. */
    MOVES_SUSPENDED_FOR_HEALTH(
            Kind.HARNESS, "", "Health reports a replica that catches up, and the workload would keep adding them."),

    /** The operator then also lifts the throttle of the running moves. */
    THROTTLE_LIFTED_FOR_HEALTH(
            Kind.HARNESS, "", "At the lowest throttle that the workload draws, a copy rightly takes minutes."),

    /** A wait for health outlasts its timeout, which counts from the end of a fault that corrupts objects. */
    HEALTH_WAIT_AFTER_OBJECT_FAULT(
            Kind.HARNESS, "", "Health is right to report lost objects until the fault puts them back.");

    /** Decides where users are told of an allowance. */
    public enum Kind {
        /** Users meet it within the failure model. Quotes {@code docs/reference/guarantees.md}. */
        ORDINARY,
        /** It needs a fault outside the failure model. Quotes {@code docs/reference/disasters.md}. */
        DISASTER,
        /** It corrects for what the harness does or cannot observe, and weakens no promise. Quotes nothing. */
        HARNESS
    }

    private final Kind kind;
    private final String quote;
    private final String whyUnfixable;

    Allowance(Kind kind, String quote, String whyUnfixable) {
        this.kind = kind;
        this.quote = quote;
        this.whyUnfixable = whyUnfixable;
    }

    public Kind kind() {
        return kind;
    }

    /** Returns the words of its kind's page that state the exception. */
    public String quote() {
        return quote;
    }

    /** Returns why no change of the product can remove the exception. */
    public String whyUnfixable() {
        return whyUnfixable;
    }
}
