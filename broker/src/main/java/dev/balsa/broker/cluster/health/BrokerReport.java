package dev.balsa.broker.cluster.health;

import dev.balsa.broker.partition.common.TieringStatus;
import dev.balsa.broker.replication.time.MajorityClock;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The observations of one broker during one health check.
 *
 * @param ready the broker is registered and has applied the metadata log up to its registration
 * @param metadataVersion the metadata log index that it had applied when the check started
 * @param unreachablePeers ids of the brokers that it cannot reach
 * @param divergences one message for each unresolved conflict between its data and the cluster's
 * @param compactionFailures the partition and cause for each replica that cannot be compacted
 * @param queueProblem why a queue that it leads cannot deliver or dead-letter records; otherwise empty
 */
public record BrokerReport(
        ReplicaId self,
        boolean ready,
        long metadataVersion,
        Disk disk,
        List<Integer> unreachablePeers,
        List<String> divergences,
        List<String> compactionFailures,
        Expiry expiry,
        BrokerConditions conditions,
        Store store,
        String queueProblem,
        Map<RaftGroupId, Replica> replicas) {
    /** The value of an index, offset, duration or broker id that is not known. */
    public static final int UNKNOWN = -1;

    /**
     * The condition of the broker's worst data directory.
     *
     * @param state the name of a {@link dev.balsa.log.StoreHealth}; empty if unknown
     * @param stalled an fsync did not finish during the check
     * @param corruptRanges unreadable ranges of committed entries that await repair
     * @param repairedRanges ranges repaired since the broker started
     */
    public record Disk(String state, boolean stalled, int corruptRanges, long repairedRanges) {
        static final Disk NOT_REPORTED = new Disk("", false, 0, 0);
    }

    /**
     * The evidence that the broker needs to remove data.
     *
     * @param isRetentionPaused the controller does not confirm that the broker's topic options are current, or no
     *     majority has told it the time
     */
    public record Expiry(MajorityClock.Status clock, boolean isRetentionPaused) {
        public static final Expiry NORMAL = new Expiry(new MajorityClock.Status(0, 0, 0), false);
    }

    /**
     * The broker's view of the object store.
     *
     * @param failure why it cannot use the store; empty if it can, or if the cluster does not need the store
     * @param readsWork whether the failure concerns only uploads and listings
     * @param corruptReplicas the replicas whose reads have met a missing or corrupt object
     * @param corruptObject the message of the first of them; empty if there is none
     * @param collectorFailure why the active controller cannot delete unneeded objects; otherwise empty
     * @param scrubFailure likewise, why it cannot check the objects
     * @param options those of the store and of backups that it has from its configuration file
     */
    public record Store(
            String failure,
            boolean readsWork,
            int corruptReplicas,
            String corruptObject,
            boolean isBackupOverdue,
            String collectorFailure,
            String scrubFailure,
            Map<String, String> options) {
        public static final Store NORMAL = new Store("", false, 0, "", false, "", "", Map.of());
    }

    /**
     * A replica hosted by the broker. The offsets are {@link #UNKNOWN} for internal topics.
     *
     * @param voter it is a voter in its own configuration
     * @param voters the number of voters in that configuration: 0 until a new replica has heard from its group, and
     *     {@link #UNKNOWN} on releases that do not report it
     * @param waiting it leads a coordinator partition, but does not serve requests yet
     * @param haltReason null unless the replica has halted
     * @param progress on a leader, all replicas including itself; on a follower that served as the leader earlier in
     *     the same inspection, its last such view; otherwise empty, as on releases that do not report progress
     * @param sizeBytes of its segments and compacted files; {@link #UNKNOWN} on releases that do not report it
     * @param startsLate it lacks old records without knowing of their deletion
     */
    public record Replica(
            boolean leader,
            int term,
            long commitIndex,
            long logStartOffset,
            long highWatermark,
            boolean voter,
            int voters,
            boolean waiting,
            @Nullable String haltReason,
            List<Progress> progress,
            long sizeBytes,
            TieringStatus tiering,
            boolean startsLate) {}

    /**
     * A leader's view of one replica.
     *
     * @param responding the leader received a response from it after the check started
     * @param caughtUp it is responding and has durably stored the leader's log as of the start of the check
     * @param lastContactMs milliseconds since its last response; {@link #UNKNOWN} if it has acknowledged nothing in
     *     this term
     */
    public record Progress(
            ReplicaId replica,
            boolean voter,
            boolean responding,
            boolean caughtUp,
            long matchIndex,
            long lastContactMs) {
        static boolean isMajorityResponding(Collection<Progress> replicas) {
            List<Progress> voters = replicas.stream().filter(Progress::voter).toList();
            return voters.stream().filter(Progress::responding).count() > voters.size() / 2;
        }
    }

    long sizeBytes() {
        return replicas.values().stream()
                .mapToLong(Replica::sizeBytes)
                .filter(bytes -> bytes != UNKNOWN)
                .reduce(Long::sum)
                .orElse(UNKNOWN);
    }
}
