package dev.balsa.broker.cluster.health;

import static dev.balsa.broker.cluster.health.BrokerReport.UNKNOWN;

import dev.balsa.broker.cluster.health.BrokerReport.Progress;
import dev.balsa.broker.cluster.health.PartitionHealth.Availability;
import dev.balsa.broker.cluster.health.PartitionHealth.State;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.common.TieringStatus;
import dev.balsa.log.StoreHealth;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Derives the {@link PartitionHealth} of one Raft group from the brokers' reports. */
final class PartitionEvidence {
    private static final BrokerReport.Replica NONE = new BrokerReport.Replica(
            false, 0, UNKNOWN, UNKNOWN, UNKNOWN, false, 0, false, null, List.of(), UNKNOWN, TieringStatus.NONE, false);
    private static final Comparator<BrokerReport.Replica> MOST_RECENT = Comparator.comparingInt(
                    BrokerReport.Replica::term)
            .thenComparing(BrokerReport.Replica::leader)
            .thenComparingLong(BrokerReport.Replica::commitIndex);

    private final RaftGroupId group;
    private final List<ReplicaId> assigned;
    private final Map<Integer, BrokerReport> reports;
    private final Set<Integer> connected;
    private final Map<ReplicaId, Progress> progress = new LinkedHashMap<>();
    private final BrokerReport.Replica newest;
    private final int leaderId;

    /**
     * @param reports by broker id; brokers that did not respond are absent
     * @param connected the brokers that are known to run, whether or not they responded
     */
    PartitionEvidence(
            RaftGroupId group, List<ReplicaId> assigned, Map<Integer, BrokerReport> reports, Set<Integer> connected) {
        this(group, assigned, reports, connected, false);
    }

    private PartitionEvidence(
            RaftGroupId group,
            List<ReplicaId> assigned,
            Map<Integer, BrokerReport> reports,
            Set<Integer> connected,
            boolean usesFormerLeader) {
        this.group = group;
        this.assigned = assigned;
        this.reports = reports;
        this.connected = connected;
        int newestId = reports.keySet().stream()
                .filter(id -> hosted(id).haltReason() == null)
                .filter(id -> !usesFormerLeader || isFormerLeader(hosted(id)))
                .max(Comparator.comparing(this::hosted, MOST_RECENT))
                .orElse(UNKNOWN);
        newest = hosted(newestId);
        if (newest.leader() || usesFormerLeader) {
            newest.progress().forEach(one -> progress.put(one.replica(), one));
        }
        leaderId = Progress.isMajorityResponding(progress.values()) ? newestId : UNKNOWN;
    }

    /**
     * Returns this evidence, or, if the Raft group only seems to be electing, the view of a leader that served during
     * the round. A leader waits for a lagging follower before it reports, so frequent transfers can make every round
     * miss the current leader. That view is a last resort, because it may end before the followers had time to catch
     * up.
     */
    PartitionEvidence orFormerLeader() {
        if (leaderId != UNKNOWN || !availability().isTransient()) {
            return this;
        }
        var former = new PartitionEvidence(group, assigned, reports, connected, true);
        return former.availability() == Availability.SERVING ? former : this;
    }

    private static boolean isFormerLeader(BrokerReport.Replica replica) {
        return !replica.leader() && !replica.progress().isEmpty();
    }

    private BrokerReport.Replica hosted(int brokerId) {
        BrokerReport report = reports.get(brokerId);
        return report == null ? NONE : report.replicas().getOrDefault(group, NONE);
    }

    /** Returns whether the leader could not confirm that {@code observer} follows its log. */
    boolean isBehind(ReplicaId observer) {
        Progress seen = progress.get(observer);
        return !progress.isEmpty() && !assigned.contains(observer) && (seen == null || !seen.caughtUp());
    }

    /**
     * Returns the brokers whose replicas have lost their oldest records. A replica that is in sync has every entry that
     * deletes records, so nothing else explains why it starts later than another one.
     */
    List<Integer> brokersWithLostRecords() {
        List<Integer> inSync = brokersInSync();
        long earliestOffset = inSync.stream()
                .mapToLong(id -> hosted(id).logStartOffset())
                .min()
                .orElse(0);
        return inSync.stream()
                .filter(id -> hosted(id).startsLate() && hosted(id).logStartOffset() > earliestOffset)
                .toList();
    }

    /** Whether all replicas that are in sync have lost their oldest records, so that none can repair the others. */
    boolean hasNoCompleteReplica() {
        List<Integer> inSync = brokersInSync();
        return !inSync.isEmpty() && inSync.stream().allMatch(id -> hosted(id).startsLate());
    }

    private List<Integer> brokersInSync() {
        return progress.values().stream()
                .filter(seen -> state(seen) == State.IN_SYNC)
                .map(seen -> seen.replica().brokerId())
                .filter(id -> hosted(id).term() == newest.term() && hosted(id).logStartOffset() != UNKNOWN)
                .toList();
    }

    Availability availability() {
        if (leaderId != UNKNOWN) {
            return newest.waiting() ? Availability.COORDINATOR_WAITING : Availability.SERVING;
        }
        // The assignment is not the configuration: an empty replica on a replaced disk is assigned, but has no vote.
        int voters = reports.keySet().stream()
                .map(this::hosted)
                .filter(replica -> replica.voters() > 0)
                .max(MOST_RECENT)
                .map(BrokerReport.Replica::voters)
                .orElse(assigned.size());
        List<BrokerReport.Replica> stored = reports.values().stream()
                .filter(report -> !report.disk().state().equals(StoreHealth.FAILED.name()))
                .map(report -> hosted(report.self().brokerId()))
                .filter(BrokerReport.Replica::voter)
                .toList();
        long starting = assigned.stream().filter(this::isBeingCreated).count();
        long running =
                stored.stream().filter(replica -> replica.haltReason() == null).count();
        long unreported = assigned.stream().filter(this::runsWithoutReport).count();
        if (running + starting > voters / 2) {
            return unreported > 0 ? Availability.LEADER_UNKNOWN : Availability.ELECTING;
        }
        return stored.size() + starting + unreported > voters / 2
                ? Availability.MAJORITY_IMPAIRED
                : Availability.MAJORITY_GONE;
    }

    private boolean isBeingCreated(ReplicaId replica) {
        BrokerReport report = reports.get(replica.brokerId());
        return report != null
                && report.self().equals(replica)
                && !report.disk().state().equals(StoreHealth.FAILED.name())
                && !report.replicas().containsKey(group);
    }

    /** A broker pings only the peers that it knows, so only those with the newest metadata are witnesses. */
    private boolean runsWithoutReport(ReplicaId replica) {
        long newestVersion = reports.values().stream()
                .mapToLong(BrokerReport::metadataVersion)
                .max()
                .orElse(0);
        return !reports.containsKey(replica.brokerId())
                && (connected.contains(replica.brokerId())
                        || reports.values().stream()
                                .anyMatch(report -> report.metadataVersion() == newestVersion
                                        && !report.unreachablePeers().contains(replica.brokerId())));
    }

    PartitionHealth health(PartitionId id) {
        // A voter counts towards the quorum until it is removed, whether or not it is still assigned.
        Stream<ReplicaId> voters =
                progress.values().stream().filter(Progress::voter).map(Progress::replica);
        return new PartitionHealth(
                id,
                leaderId,
                availability(),
                newest.term(),
                newest.logStartOffset(),
                newest.highWatermark(),
                newest.tiering(),
                Stream.concat(assigned.stream(), voters)
                        .distinct()
                        .map(this::replica)
                        .toList());
    }

    private PartitionHealth.Replica replica(ReplicaId id) {
        Progress seen = progress.getOrDefault(id, new Progress(id, progress.isEmpty(), false, false, UNKNOWN, UNKNOWN));
        boolean isMatchKnown = seen.responding() || seen.matchIndex() > 0;
        return new PartitionHealth.Replica(
                id,
                state(seen),
                seen.voter(),
                isMatchKnown ? seen.matchIndex() : UNKNOWN,
                isMatchKnown ? Math.max(0, newest.commitIndex() - seen.matchIndex()) : UNKNOWN,
                seen.lastContactMs(),
                hosted(id.brokerId()).haltReason(),
                hosted(id.brokerId()).sizeBytes());
    }

    private State state(Progress seen) {
        int brokerId = seen.replica().brokerId();
        BrokerReport broker = reports.get(brokerId);
        if (broker == null) {
            return State.UNREACHABLE;
        }
        if (!broker.self().equals(seen.replica())) {
            return State.REPLACED;
        }
        if (hosted(brokerId).haltReason() != null) {
            return State.HALTED;
        }
        // A replica that was created after its broker reported is known to the leader only.
        if (!broker.replicas().containsKey(group) && !seen.responding()) {
            return State.MISSING;
        }
        if (leaderId == UNKNOWN) {
            return State.NO_LEADER;
        }
        if (!seen.voter()) {
            return State.LEARNER;
        }
        if (!seen.responding()) {
            return State.UNREACHABLE;
        }
        return seen.caughtUp() ? State.IN_SYNC : State.LAGGING;
    }
}
