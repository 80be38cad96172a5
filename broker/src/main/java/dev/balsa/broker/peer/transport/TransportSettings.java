package dev.balsa.broker.peer.transport;

import dev.balsa.common.record.RecordBatch;
import java.time.Duration;

/**
 * Limits and timeouts of the peer transport.
 *
 * @param controlQueueBytes the estimated size of queued control messages per peer
 * @param dataQueueBytes the same for data messages
 * @param frameTargetBytes the size at which a frame is complete
 * @param frameMaxBytes the limit for a frame with several messages
 * @param messageMaxBytes the limit for one message, outbound or inbound
 * @param controlRequests unconsumed inbound frames allowed per control connection
 * @param dataRequests the same per data connection
 * @param reconnectMin the initial reconnect backoff
 * @param reconnectMax the maximum reconnect backoff
 * @param connectTimeout the TCP connect timeout
 * @param handshakeTimeout from the start of an attempt until the handshake response. An unreachable peer fails by
 *     {@code connectTimeout}, so this one has to suit a peer that is short of CPU time.
 * @param idlePingInterval idle time after which an empty frame is sent to detect a network partition
 * @param keepAliveTime idle time before a gRPC keepalive ping
 * @param keepAliveTimeout closes a connection whose ping or data stays unacknowledged
 */
public record TransportSettings(
        int controlQueueBytes,
        int dataQueueBytes,
        int frameTargetBytes,
        int frameMaxBytes,
        int messageMaxBytes,
        int controlRequests,
        int dataRequests,
        Duration reconnectMin,
        Duration reconnectMax,
        Duration connectTimeout,
        Duration handshakeTimeout,
        Duration idlePingInterval,
        Duration keepAliveTime,
        Duration keepAliveTimeout) {
    /** The largest batch plus headers. */
    private static final int LARGEST_MESSAGE_BYTES = RecordBatch.MAX_BYTES + (64 << 10);

    public static final TransportSettings DEFAULT = new TransportSettings(
            /* controlQueueBytes= */ 4 << 20,
            /* dataQueueBytes= */ 32 << 20,
            /* frameTargetBytes= */ 256 << 10,
            /* frameMaxBytes= */ 4 << 20,
            LARGEST_MESSAGE_BYTES,
            /* controlRequests= */ 16,
            /* dataRequests= */ 8,
            /* reconnectMin= */ Duration.ofMillis(50),
            /* reconnectMax= */ Duration.ofSeconds(1),
            /* connectTimeout= */ Duration.ofSeconds(1),
            /* handshakeTimeout= */ Duration.ofSeconds(10),
            /* idlePingInterval= */ Duration.ofSeconds(1),
            /* keepAliveTime= */ Duration.ofSeconds(20),
            /* keepAliveTimeout= */ Duration.ofSeconds(5));

    /** Returns the listener's size limit: the largest message plus framing. */
    int inboundMaxBytes() {
        return messageMaxBytes + (64 << 10);
    }
}
