package dev.balsa.chaos.coverage;

import dev.balsa.simulation.engine.InvariantViolation;

/**
 * The properties that the cluster simulator checks while it runs, in addition to those of the history. A violation ends
 * the run. {@code docs/internals/cluster-testing.md} defines each.
 */
public enum Invariant implements Counter {
    LIVENESS,
    RETENTION,
    EXPIRY,
    HEALTHY_SERVES,
    STRAY_COPY,
    NO_FALSE_ROLLBACK,
    PRODUCE_STREAM,
    CLASSIC_GROUP,
    MIXED_GROUP,
    SHARE_GROUP,
    MEMBERSHIP,
    COMPACTION,
    SECURITY,
    BACKUP_OBJECTS,
    BACKUP_JOBS,
    AT_REST,
    QUEUES_DRAIN,
    QUIESCENCE,
    CLUSTER_RESTORE,
    FOREIGN_OBJECT,
    KAFKA_ERRORS,
    KAFKA_PROGRESS,
    STATE_EXPIRY,
    EXPIRING_TRANSACTIONS,
    SHUTDOWN,
    REPAIR,
    NO_HALT,
    HALT_RECOVERY,
    HUNG_STORE,
    VERIFICATION,
    SCRUB,
    ONE_STORE,
    OVERLOAD,
    PARTIAL_PARTITION,
    MAJORITY_SERVES,
    MIRROR_RECORDS,
    MIRROR_OFFSETS,
    MIRROR_PROMOTION,
    MIRROR_PROGRESS;

    public InvariantViolation violation(String message) {
        return new InvariantViolation(text(), message);
    }

    public InvariantViolation violation(String message, Throwable cause) {
        return new InvariantViolation(text(), message, cause);
    }
}
