package dev.balsa.client.admin;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The replication state of one partition. Numbers that are not known are -1.
 *
 * @param leader broker id, -1 if the partition is leaderless
 * @param logStartOffset the offset of the oldest record
 * @param highWatermark the offset after the last committed record
 * @param tiering null unless the topic is tiered or the partition has segments in the object store
 */
public record ReplicationDescription(
        int partition,
        int leader,
        int leaderEpoch,
        long logStartOffset,
        long highWatermark,
        List<Replica> replicas,
        @Nullable Tiering tiering) {
    /**
     * The part of a partition that is in the object store.
     *
     * @param localStartOffset records before it may exist only in the store
     * @param localBytes the size of the largest replica on disk
     * @param remoteBytes the size of the segments in the store, the newest of which are also local
     * @param uploadLagBytes the size of the closed segments that await their upload
     */
    public record Tiering(long localStartOffset, long localBytes, long remoteBytes, long uploadLagBytes) {}

    /**
     * The progress of one replica.
     *
     * @param state a stable name such as {@code IN_SYNC} or {@code LAGGING}; see {@code balsa.v1.ReplicaProgress}
     * @param matchIndex the highest Raft index that the leader knows to be durable on it
     * @param lagEntries committed Raft entries (record batches) that it lacks
     * @param lastContactMs milliseconds since the leader last received a response from it
     */
    public record Replica(int broker, String state, long matchIndex, long lagEntries, long lastContactMs) {
        public boolean isInSync() {
            return state.equals("IN_SYNC");
        }
    }

    public ReplicationDescription {
        replicas = List.copyOf(replicas);
    }

    /** Returns the broker ids of the voters that have stored every record acknowledged before the request. */
    public List<Integer> inSyncReplicas() {
        return replicas.stream().filter(Replica::isInSync).map(Replica::broker).toList();
    }
}
