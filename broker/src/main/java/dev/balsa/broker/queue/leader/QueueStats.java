package dev.balsa.broker.queue.leader;

import java.util.Optional;

/**
 * The state of a queue in one partition. The counts are those of {@code QueueCounts} in {@code queue.proto}.
 *
 * @param startOffset all earlier records are finished
 * @param endOffset the offset at which deliveries stop
 * @param lostDeadLetters the part of {@code expired} that awaited a dead letter
 * @param problem why records cannot be delivered or dead-lettered, with a remedy
 */
public record QueueStats(
        long queueId,
        long startOffset,
        long endOffset,
        int leaderEpoch,
        long backlog,
        long locked,
        long delayed,
        long blocked,
        long deadLettering,
        long oldestAgeMs,
        long accepted,
        long deadLettered,
        long dropped,
        long expired,
        long redelivered,
        long lostDeadLetters,
        Optional<String> problem) {
    QueueStats withOldestAgeMs(long ageMs) {
        return new QueueStats(
                queueId,
                startOffset,
                endOffset,
                leaderEpoch,
                backlog,
                locked,
                delayed,
                blocked,
                deadLettering,
                ageMs,
                accepted,
                deadLettered,
                dropped,
                expired,
                redelivered,
                lostDeadLetters,
                problem);
    }
}
