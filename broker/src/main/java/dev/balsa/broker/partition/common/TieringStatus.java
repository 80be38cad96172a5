package dev.balsa.broker.partition.common;

import java.util.Optional;

/**
 * The tiered storage of one replica. Only a leader reports a lag.
 *
 * @param localStartOffset replicas may delete their segments before it, according to committed entries
 * @param uploadLagBytes the size of the closed segments that await their upload
 * @param uploadLagMs how long the oldest of them has waited for this leader
 * @param error why segments are not being uploaded or deleted locally
 */
public record TieringStatus(
        int remoteSegments,
        long remoteBytes,
        long localStartOffset,
        long uploadLagBytes,
        long uploadLagMs,
        Optional<String> error) {
    public static final TieringStatus NONE = new TieringStatus(0, 0, 0, 0, 0, Optional.empty());
}
