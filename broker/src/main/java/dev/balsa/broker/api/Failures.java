package dev.balsa.broker.api;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.common.error.ErrorReason;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Errors that several APIs return. */
public final class Failures {
    private static final long NO_LEADER_RETRY_MS = 200;
    private static final long THROTTLE_RETRY_MS = 100;

    private Failures() {}

    public static Failure invalid(String message) {
        return Failure.of(ErrorReason.INVALID_REQUEST, message);
    }

    public static Failure throttled(String message) {
        return Failure.of(ErrorReason.THROTTLED, message).withRetryAfterMs(THROTTLE_RETRY_MS);
    }

    public static Failure noLeader(String message) {
        return Failure.of(ErrorReason.NO_LEADER, message + "; try again shortly")
                .withRetryAfterMs(NO_LEADER_RETRY_MS);
    }

    public static Failure unknownTopic(String name) {
        return Failure.of(
                ErrorReason.UNKNOWN_TOPIC,
                "there is no topic " + TopicName.quoted(name) + "; list the existing topics");
    }

    public static void checkRange(String name, int value, int min, int max) throws FailureException {
        if (value < min || value > max) {
            throw invalid(name + " is " + value + "; it must be in " + min + ".." + max)
                    .toException();
        }
    }

    public static void checkDistinct(List<PartitionId> partitions) throws FailureException {
        Set<PartitionId> seen = HashSet.newHashSet(partitions.size());
        for (PartitionId partition : partitions) {
            if (!seen.add(partition)) {
                throw duplicate(partition).toException();
            }
        }
    }

    static Failure duplicate(PartitionId partition) {
        return invalid("the request names partition " + partition.partition() + " of topic "
                + TopicName.quoted(partition.topic()) + " twice; name it once");
    }
}
