package dev.balsa.broker.coordinator.group.decide;

import dev.balsa.broker.config.MigrationPolicy;
import java.util.function.BooleanSupplier;

/**
 * Limits and defaults of consumer groups.
 *
 * @param offsetRetentionMs an empty group's offsets expire this long after the last member left or after their commit,
 *     whichever is later
 * @param maxMembers per group
 * @param maxStateBytes the heap for the active groups of one partition of the group topic
 * @param maxStoredBytes the size of all groups of one partition, by {@code Group.sizeBytes}
 * @param cacheBytes the heap for the groups without members of one partition
 * @param isHeapShort whether the broker's heap budget has nothing left for the groups of all its partitions
 */
public record GroupSettings(
        int minSessionTimeoutMs,
        int maxSessionTimeoutMs,
        int defaultSessionTimeoutMs,
        int defaultHeartbeatIntervalMs,
        int defaultRebalanceTimeoutMs,
        long offsetRetentionMs,
        int maxMembers,
        MigrationPolicy migrationPolicy,
        long maxStateBytes,
        long maxStoredBytes,
        long cacheBytes,
        BooleanSupplier isHeapShort) {
    public static final int MAX_OFFSETS_PER_COMMIT = 10_000;
    public static final int MAX_METADATA_BYTES = 4_096;
    /** A commit must fit into one log entry. */
    public static final int MAX_METADATA_BYTES_PER_COMMIT = 1 << 20;

    public static final int MAX_NAME_BYTES = 249;
    public static final int MAX_MEMBER_ID_CHARS = 64;

    /** Limits the protocols of one classic join, and the assignments of one sync. Each must fit into a log entry. */
    public static final int MAX_CLASSIC_BYTES = 1 << 20;

    public static final int MAX_PROTOCOLS = 32;
    public static final int MAX_TOPICS = 10_000;

    public static final GroupSettings DEFAULT = new GroupSettings(
            /* minSessionTimeoutMs= */ 6_000,
            /* maxSessionTimeoutMs= */ 1_800_000,
            /* defaultSessionTimeoutMs= */ 45_000,
            /* defaultHeartbeatIntervalMs= */ 3_000,
            /* defaultRebalanceTimeoutMs= */ 300_000,
            /* offsetRetentionMs= */ 7L * 24 * 60 * 60 * 1_000,
            /* maxMembers= */ 2_000,
            MigrationPolicy.BIDIRECTIONAL,
            /* maxStateBytes= */ 16L << 20,
            /* maxStoredBytes= */ 256L << 20,
            /* cacheBytes= */ 2L << 20,
            /* isHeapShort= */ () -> false);
}
