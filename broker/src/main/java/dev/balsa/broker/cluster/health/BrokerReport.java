package dev.balsa.broker.cluster.health;

import dev.balsa.broker.limit.LimitUsage;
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
 * @param clock its system clock, compared with the cluster's time
 * @param storeOptions its options of the object store and of backups, which must agree on all brokers; only those from
 *     its configuration file that the metadata log does not override
 * @param facts the {@link HealthCheck#facts} of all its checks; empty if the report is restricted to a topic
 * @param problems the results of its {@link HealthCheck}s; empty if the report is restricted to a topic
 */
public record BrokerReport(
        ReplicaId self,
        boolean ready,
        long metadataVersion,
        Disk disk,
        List<Integer> unreachablePeers,
        MajorityClock.Status clock,
        List<LimitUsage> limits,
        Map<String, String> storeOptions,
        Map<String, String> facts,
        List<Problem> problems,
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
     * A replica hosted by the broker. The offsets are {@link #UNKNOWN} for internal topics.
     *
     * @param voter it is a voter in its own configuration
     * @param voters the number of voters in that configuration: 0 until a new replica has heard from its Raft group
     * @param waiting it leads a coordinator partition, but does not serve requests yet
     * @param haltReason null unless the replica has halted
     * @param progress on a leader, all replicas including itself; on a follower that served as the leader earlier in
     *     the same inspection, its last such view; otherwise empty
     * @param sizeBytes of its segments and compacted files, or {@link #UNKNOWN}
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
