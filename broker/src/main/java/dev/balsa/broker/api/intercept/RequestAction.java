package dev.balsa.broker.api.intercept;

import dev.balsa.common.error.ErrorReason;

/**
 * What becomes of an intercepted request or response.
 *
 * @param reason the error of {@link Kind#FAIL}
 * @param kafkaError if not empty, the name of the error code that the Kafka listener sends instead
 * @param topic if not empty, only this topic's part of a produce, fetch or metadata request fails
 */
public record RequestAction(Kind kind, ErrorReason reason, String kafkaError, String topic) {
    public static final RequestAction PROCEED = of(Kind.PROCEED);
    public static final RequestAction PROCEED_IF_CONNECTED = of(Kind.PROCEED_IF_CONNECTED);
    public static final RequestAction DISCONNECT = of(Kind.DISCONNECT);

    public enum Kind {
        PROCEED,
        /** Discards the request if its client has disconnected. */
        PROCEED_IF_CONNECTED,
        /** Closes a Kafka connection, or fails a gRPC call with {@code UNAVAILABLE}. */
        DISCONNECT,
        FAIL
    }

    private static RequestAction of(Kind kind) {
        return new RequestAction(kind, ErrorReason.INTERNAL, "", "");
    }
}
