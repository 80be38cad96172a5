package dev.balsa.broker.peer.transport;

import dev.balsa.common.record.RecordBatch;
import java.time.Duration;

/**
 * Limits and timeouts of the peer transport.
 *
 * @param controlQueueBytes the estimated size of queued control messages per peer
 * @param dataQueueBytes the same for data messages
 * @param messageMaxBytes the limit for one message, outbound or inbound
 * @param receiveWindowBytes the unprocessed messages at which a connection stops reading
 * @param reconnectMin the initial reconnect backoff
 * @param reconnectMax the maximum reconnect backoff
 * @param connectTimeout the TCP connect timeout
 * @param handshakeTimeout from the start of an attempt until the handshake response. An unreachable peer fails by
 *     {@code connectTimeout}, so this one has to suit a peer that is short of CPU time.
 * @param idlePingInterval idle time after which a control connection sends an empty frame, to detect a network
 *     partition
 * @param keepAliveInterval idle time after which the accepting broker does so on any connection
 * @param silenceTimeout closes an outbound connection on which nothing arrives, and an inbound one within a request
 * @param unacknowledgedTimeout closes an outbound connection whose data TCP cannot deliver
 */
public record TransportSettings(
        int controlQueueBytes,
        int dataQueueBytes,
        int messageMaxBytes,
        int receiveWindowBytes,
        Duration reconnectMin,
        Duration reconnectMax,
        Duration connectTimeout,
        Duration handshakeTimeout,
        Duration idlePingInterval,
        Duration keepAliveInterval,
        Duration silenceTimeout,
        Duration unacknowledgedTimeout) {
    /** The largest batch plus headers. */
    private static final int LARGEST_MESSAGE_BYTES = RecordBatch.MAX_BYTES + (64 << 10);

    public static final TransportSettings DEFAULT = new TransportSettings(
            /* controlQueueBytes= */ 4 << 20,
            /* dataQueueBytes= */ 32 << 20,
            LARGEST_MESSAGE_BYTES,
            /* receiveWindowBytes= */ 4 << 20,
            /* reconnectMin= */ Duration.ofMillis(50),
            /* reconnectMax= */ Duration.ofSeconds(1),
            /* connectTimeout= */ Duration.ofSeconds(1),
            /* handshakeTimeout= */ Duration.ofSeconds(10),
            /* idlePingInterval= */ Duration.ofSeconds(1),
            /* keepAliveInterval= */ Duration.ofSeconds(10),
            /* silenceTimeout= */ Duration.ofSeconds(25),
            /* unacknowledgedTimeout= */ Duration.ofSeconds(5));

    /** The period at which connections check their timeouts. */
    Duration checkInterval() {
        return Duration.ofNanos(Math.min(handshakeTimeout.toNanos() / 4, idlePingInterval.toNanos() / 2));
    }

    /** Returns the gRPC listener's size limit: a forwarded request with the largest batch. */
    int inboundMaxBytes() {
        return messageMaxBytes + (64 << 10);
    }
}
