package dev.balsa.client.admin;

import dev.balsa.client.TopicPartition;

/**
 * The status of a replica, reported by its broker.
 *
 * @param role LEADER, FOLLOWER, CANDIDATE, PRE_CANDIDATE or HALTED
 * @param storedIndex the highest index written to segments
 */
public record ReplicaDescription(
        TopicPartition partition,
        long groupId,
        String role,
        int term,
        int leader,
        long lastIndex,
        long durableIndex,
        long commitIndex,
        long storedIndex,
        long logStartOffset,
        long highWatermark) {}
