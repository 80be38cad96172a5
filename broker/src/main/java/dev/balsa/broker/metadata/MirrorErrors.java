package dev.balsa.broker.metadata;

import dev.balsa.broker.error.Failure;
import dev.balsa.common.error.ErrorReason;

/** The errors for a request that does not fit whether its topic {@linkplain TopicImage#isMirror is a mirror}. */
public final class MirrorErrors {
    private MirrorErrors() {}

    public static Failure readOnly(String topic) {
        return Failure.of(
                ErrorReason.MIRROR_READ_ONLY,
                "topic " + TopicName.quoted(topic) + " is a read-only mirror; send the request to its source cluster,"
                        + " or make it writable with `balsa mirror promote`");
    }

    public static Failure notMirror(String topic) {
        return Failure.of(
                ErrorReason.NOT_A_MIRROR,
                "topic " + TopicName.quoted(topic)
                        + " has been promoted, or never was a mirror; see `balsa mirror status`");
    }

    /** For a topic that does not exist with the id in the request. */
    public static Failure unknown(String topic) {
        return Failure.of(
                ErrorReason.UNKNOWN_TOPIC,
                "there is no topic " + TopicName.quoted(topic) + " with this id; see `balsa mirror status`");
    }
}
