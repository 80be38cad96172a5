package dev.balsa.broker.partition;

import dev.balsa.broker.error.LeaderAndEpoch;

/**
 * A replica's last published state, for routing and display. May be stale; the event loop rechecks every request.
 *
 * @param leaderId the leader of {@code term}, or -1 if unknown
 * @param leads whether this replica is that leader
 * @param logStartOffset the offset of the oldest record
 * @param highWatermark the offset after the last record known to be committed
 * @param startsLate whether it lacks old records without knowing of their deletion
 */
public record ReplicaView(
        int term, int leaderId, boolean leads, long logStartOffset, long highWatermark, boolean startsLate) {
    static final ReplicaView INITIAL = new ReplicaView(0, LeaderAndEpoch.UNKNOWN_ID, false, 0, 0, false);
}
