package dev.balsa.broker.cluster.health;

import static dev.balsa.broker.cluster.health.Problem.names;

import dev.balsa.broker.cluster.health.PartitionHealth.Availability;
import dev.balsa.broker.cluster.health.PartitionHealth.State;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.replication.time.MajorityClock;
import dev.balsa.log.LogStoreSettings;
import dev.balsa.log.StoreHealth;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Collects the problems of one verdict, and derives those that need the evidence of several brokers. Partitions are
 * grouped, so the list does not grow with their number.
 */
final class ProblemList {
    private static final String DISK_FULL = "DISK_FULL";
    private static final long RESERVE_MIB = LogStoreSettings.DEFAULT.reserveBytes() >> 20;

    private record Finding(PartitionId partition, PartitionHealth.Replica replica) {}

    private final List<Problem> problems = new ArrayList<>();

    void add(String kind, int brokerId, String message) {
        problems.add(Problem.error(kind, brokerId, message));
    }

    void addAll(List<Problem> found) {
        problems.addAll(found);
    }

    /** @param responding the brokers that sent a report; the others are listed as unreachable already */
    void addBroker(BrokerReport report, Set<Integer> responding) {
        int id = report.self().brokerId();
        List<Integer> peers =
                report.unreachablePeers().stream().filter(responding::contains).toList();
        if (!peers.isEmpty()) {
            add(
                    "PEER_UNREACHABLE",
                    id,
                    "broker " + id + " cannot reach the running brokers " + peers
                            + "; check the network and the addresses in its log");
        }
        if (report.clock().isSkewed()) {
            add(
                    "CLOCK_SKEW",
                    id,
                    "the clock of broker " + id + " " + report.clock().describeSkew());
        }
        BrokerReport.Disk disk = report.disk();
        String subject = "the disk of broker " + id;
        if (disk.state().equals(StoreHealth.READ_ONLY.name())) {
            add(
                    DISK_FULL,
                    id,
                    subject + " is full and rejects records; " + Limit.DISK.remedy() + ", until " + RESERVE_MIB * 3 / 2
                            + " MiB are free, plus three times the largest batch above 8 MiB of the last 10 minutes."
                            + " Below " + RESERVE_MIB / 4 + " MiB, groups and transactions stop too");
        }
        if (disk.state().equals(StoreHealth.FAILED.name())) {
            add(
                    "DISK_FAILED",
                    id,
                    subject + " has failed; replace it and start the broker with an empty data directory");
        } else if (disk.stalled()) {
            add(
                    "DISK_STALLED",
                    id,
                    subject + " is stalled: an fsync took more than " + BrokerInspector.TIMEOUT.toSeconds()
                            + " s; check the device and its load");
        }
        if (disk.corruptRanges() > 0) {
            add(
                    "DISK_CORRUPT",
                    id,
                    subject + " has " + disk.corruptRanges()
                            + " corrupt ranges; keep the other replicas running until they are repaired or rebuilt. If"
                            + " that does not happen and its log says that they have deleted the entries, reassign"
                            + " that partition away from this broker and back or, if it is the metadata log, stop"
                            + " the broker, copy snapshots/0.snapshot from a healthy one and delete state/");
        }
    }

    void addLostRecords(int brokerId, List<PartitionId> partitions) {
        add(
                "DISK_CORRUPT",
                brokerId,
                "broker " + brokerId + " has lost the files with the oldest records of " + names(partitions)
                        + ", which other replicas still have; move these replicas to other brokers or, if all its"
                        + " partitions have other replicas in sync, start it with an empty data directory");
    }

    void addLostEverywhere(List<PartitionId> partitions) {
        add(
                "DISK_CORRUPT",
                Problem.CLUSTER,
                "no replica in sync has the files with the oldest records of " + names(partitions)
                        + "; start their other brokers or, if no replica has those records, give them up with"
                        + " `balsa topic delete-records` before the log start offset");
    }

    void addController(PartitionHealth metadataLog) {
        if (!metadataLog.hasLeader()) {
            add(
                    "NO_CONTROLLER",
                    Problem.CLUSTER,
                    (metadataLog.availability() == Availability.LEADER_UNKNOWN
                                    ? "no leader of the controller quorum has reported; "
                                    : "the controller quorum has no leader, so topics cannot be changed; ")
                            + remedy(metadataLog.availability(), List.of(metadataLog)));
        }
    }

    void addUnavailable(List<PartitionHealth> partitions) {
        Map<Availability, List<PartitionHealth>> leaderless = new TreeMap<>();
        Map<Integer, List<PartitionId>> waiting = new TreeMap<>();
        for (PartitionHealth partition : partitions) {
            if (!partition.hasLeader()) {
                leaderless
                        .computeIfAbsent(partition.availability(), _ -> new ArrayList<>())
                        .add(partition);
            } else if (partition.availability() == Availability.COORDINATOR_WAITING) {
                waiting.computeIfAbsent(partition.leaderId(), _ -> new ArrayList<>())
                        .add(partition.id());
            }
        }
        leaderless.forEach((cause, affected) -> add(
                "LEADERLESS",
                Problem.CLUSTER,
                "no leader for "
                        + names(affected.stream().map(PartitionHealth::id).toList())
                        + (cause == Availability.LEADER_UNKNOWN ? " has reported; " : ", so reads and writes fail; ")
                        + remedy(cause, affected)));
        waiting.forEach((id, affected) -> add(
                "COORDINATOR_UNAVAILABLE",
                id,
                "broker " + id + " leads " + names(affected)
                        + " but does not serve their groups or transactions, because it has not caught up with their"
                        + " logs or with the metadata log; check its disk and its connection to the controller"));
    }

    private static String remedy(Availability cause, List<PartitionHealth> leaderless) {
        return switch (cause) {
            case ELECTING ->
                "a majority of the replicas is running but has not elected one; if this persists, check the network"
                        + " and the disks of brokers " + brokers(leaderless, State.NO_LEADER, State.MISSING);
            case LEADER_UNKNOWN ->
                "it may be on brokers " + brokers(leaderless, State.UNREACHABLE, State.UNREACHABLE)
                        + ", which sent no report; check their CPU and the load of their network links";
            case MAJORITY_IMPAIRED ->
                "a majority of the replicas exists; restart or reconnect brokers "
                        + brokers(leaderless, State.HALTED, State.UNREACHABLE) + ", unless they are only overloaded"
                        + (brokers(leaderless, State.HALTED, State.HALTED).isEmpty()
                                ? ""
                                : "; the warning REPLICA_HALTED says why replicas have halted");
            case MAJORITY_GONE ->
                "a majority of the replicas is down or lost; start their brokers, or run `balsa cluster recover` if"
                        + " their data is lost";
            case SERVING, COORDINATOR_WAITING -> throw new IllegalArgumentException("not leaderless: " + cause);
        };
    }

    private static List<Integer> brokers(List<PartitionHealth> partitions, State first, State second) {
        return partitions.stream()
                .flatMap(partition -> partition.replicas().stream())
                .filter(replica -> replica.state() == first || replica.state() == second)
                .map(replica -> replica.id().brokerId())
                .distinct()
                .sorted()
                .toList();
    }

    void addReplicas(List<PartitionHealth> partitions) {
        Map<Integer, Map<State, List<Finding>>> byBroker = new TreeMap<>();
        for (PartitionHealth partition : partitions) {
            for (PartitionHealth.Replica replica : partition.replicas()) {
                if (replica.state() != State.IN_SYNC && replica.state() != State.NO_LEADER) {
                    byBroker.computeIfAbsent(replica.id().brokerId(), _ -> new TreeMap<>())
                            .computeIfAbsent(replica.state(), _ -> new ArrayList<>())
                            .add(new Finding(partition.id(), replica));
                }
            }
        }
        byBroker.forEach((id, byState) ->
                byState.values().forEach(findings -> add("UNDER_REPLICATED", id, describe(id, findings))));
    }

    private boolean isDiskFull(int brokerId) {
        return problems.stream()
                .anyMatch(problem -> problem.kind().equals(DISK_FULL) && problem.brokerId() == brokerId);
    }

    private String describe(int brokerId, List<Finding> findings) {
        Finding example = findings.stream()
                .max(Comparator.comparingLong(finding -> finding.replica().lagEntries()))
                .orElseThrow();
        PartitionHealth.Replica worst = example.replica();
        String replicas = " replicas on broker " + brokerId + ": "
                + names(findings.stream().map(Finding::partition).toList());
        String lag = worst.lagEntries() > 0 ? " (up to " + worst.lagEntries() + " entries behind)" : "";
        return switch (worst.state()) {
            case LAGGING ->
                "lagging" + replicas + lag
                        + (isDiskFull(brokerId)
                                ? "; they catch up once its disk has space"
                                : "; wait for them to catch up");
            case LEARNER -> "new" + replicas + lag + "; wait for them to catch up and become voters";
            case UNREACHABLE -> "unreachable" + replicas + lag;
            case HALTED ->
                "halted" + replicas + " (" + (findings.size() > 1 ? names(List.of(example.partition())) + ": " : "")
                        + worst.haltReason()
                        + "); the broker reopens or rebuilds them, and the warning REPLICA_HALTED says if it cannot";
            case MISSING -> "missing" + replicas + "; see the broker's log if they are not created shortly";
            case REPLACED ->
                "lost" + replicas + "; its data directory was replaced, wait for the new replicas to take over";
            case IN_SYNC, NO_LEADER -> throw new IllegalArgumentException("not a replica problem: " + worst);
        };
    }

    /** A jump concerns a majority of the clocks, so one broker's view of it is enough. */
    void addClockJump(Collection<BrokerReport> reports) {
        reports.stream()
                .map(BrokerReport::clock)
                .filter(MajorityClock.Status::hasJumped)
                .findFirst()
                .ifPresent(clock -> problems.add(Problem.warning("CLOCK_JUMP", Problem.CLUSTER, clock.describeJump())));
    }

    List<Problem> toList(Problem.Severity severity) {
        return problems.stream()
                .filter(problem -> problem.severity() == severity)
                .toList();
    }
}
