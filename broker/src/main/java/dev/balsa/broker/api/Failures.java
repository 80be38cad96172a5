package dev.balsa.broker.api;

import dev.balsa.broker.error.ErrorReason;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.TopicName;

/** Errors that several APIs return. */
final class Failures {
    private static final long NO_LEADER_RETRY_MS = 200;
    private static final long THROTTLE_RETRY_MS = 100;

    private Failures() {}

    static Failure invalid(String message) {
        return Failure.of(ErrorReason.INVALID_REQUEST, message);
    }

    static Failure throttled(String message) {
        return Failure.of(ErrorReason.THROTTLED, message).withRetryAfterMs(THROTTLE_RETRY_MS);
    }

    static Failure noLeader(String message) {
        return Failure.of(ErrorReason.NO_LEADER, message + "; try again shortly")
                .withRetryAfterMs(NO_LEADER_RETRY_MS);
    }

    static Failure unknownTopic(String name) {
        return Failure.of(
                ErrorReason.UNKNOWN_TOPIC,
                "there is no topic " + TopicName.quoted(name) + "; list the existing topics");
    }

    static void checkRange(String name, int value, int min, int max) throws FailureException {
        if (value < min || value > max) {
            throw invalid(name + " is " + value + "; it must be in " + min + ".." + max)
                    .toException();
        }
    }
}
