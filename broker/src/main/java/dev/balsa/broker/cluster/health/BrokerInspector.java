package dev.balsa.broker.cluster.health;

import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.limit.LimitSource;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.broker.partition.common.TieringStatus;
import dev.balsa.broker.replication.DiskStats;
import dev.balsa.broker.replication.time.MajorityClock;
import dev.balsa.log.JournalStatus;
import dev.balsa.log.LogDirectories;
import dev.balsa.log.PartitionLog;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.runtime.MonotonicClock;
import dev.balsa.raft.runtime.MultiRaftHost;
import dev.balsa.raft.runtime.RaftGroup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Produces this broker's {@link BrokerReport} by probing its disks, peers and followers. Thread-safe; never blocks. */
public final class BrokerInspector {
    /** The time that a disk has for an fsync, a peer for a round trip, and a follower for catching up. */
    static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** This long after the timeout no check waits for the report any more, and its scan would only delay later ones. */
    private static final Duration ABANDON_AFTER = Duration.ofSeconds(1);

    private static final long SAMPLE_INTERVAL_MS = 100;

    /**
     * The parts of the broker that are inspected.
     *
     * @param inactiveCoordinator whether a Raft group is a coordinator that executes no requests; called on its event
     *     loop
     * @param ready supplies {@link BrokerReport#ready}
     * @param tickMs the length of a Raft tick in milliseconds
     */
    public record Sources(
            ReplicaId self,
            MetadataSource metadata,
            MultiRaftHost host,
            Replicas replicas,
            Predicate<RaftGroupId> inactiveCoordinator,
            LogDirectories logs,
            Supplier<DiskStats> stats,
            BooleanSupplier ready,
            Supplier<MajorityClock.Status> clock,
            LimitSource limits,
            BrokerConfig config,

            List<HealthCheck> checks,
            long tickMs) {}

    private final Sources sources;
    private final HealthPeers peers;
    private final ScheduledExecutorService scheduler;
    private final MonotonicClock clock;

    public BrokerInspector(
            Sources sources, HealthPeers peers, ScheduledExecutorService scheduler, MonotonicClock clock) {
        this.sources = sources;
        this.peers = peers;
        this.scheduler = scheduler;
        this.clock = clock;
    }

    int brokerId() {
        return sources.self().brokerId();
    }

    List<HealthCheck> checks() {
        return sources.checks();
    }

    /**
     * Starts an inspection, which ends when every probe has a result or after two seconds.
     *
     * @param topic restricts the report to the replicas of one topic; empty selects all
     * @return the report; stays incomplete while an event loop is blocked, and fails if a loop takes over three seconds
     */
    CompletableFuture<BrokerReport> inspect(String topic) {
        return Futures.attempt(() -> new Inspection(topic).sample());
    }

    /** One inspection. Its samples run one after another. */
    private final class Inspection {
        private final String topic;
        private final long deadlineNanos = clock.nanos() + TIMEOUT.toNanos();
        private final long metadataVersion = sources.metadata().image().version();
        private final List<Future<Void>> syncs = sources.logs().journalStatuses().stream()
                .map(JournalStatus::probeSync)
                .toList();
        private final Map<Integer, CompletableFuture<Boolean>> pings = new TreeMap<>();
        private final Map<RaftGroupId, ReplicationProbe> probes = new ConcurrentHashMap<>();
        private final Map<RaftGroupId, BrokerReport.Replica> replicas = new ConcurrentHashMap<>();

        /** For each Raft group, the last sample in which this broker led it with a responding majority. */
        private final Map<RaftGroupId, List<BrokerReport.Progress>> served = new ConcurrentHashMap<>();

        private final List<HealthCheck> checks;
        private final List<HealthCheck.Probe> checkProbes;
        private List<RaftGroup> groups = List.of();
        private long statsVersion = -1;

        Inspection(String topic) {
            this.topic = topic;
            checks = topic.isEmpty() ? sources.checks() : List.of();
            checkProbes = checks.stream()
                    .flatMap(check -> check.startProbe(brokerId()).stream())
                    .toList();
            peers.ids().forEach(id -> pings.put(id, peers.ping(id, TIMEOUT)));
        }

        CompletableFuture<BrokerReport> sample() {
            return sources.host()
                    .scan(groupsToSample(), this::sample)
                    .thenComposeAsync(_ -> finishOrRepeat(), scheduler);
        }

        /**
         * Returns the leaders that are not settled, or all Raft groups if any has started, stopped or changed its role.
         */
        private List<RaftGroup> groupsToSample() {
            long version = sources.host().replicaStatsVersion();
            if (version != statsVersion) {
                statsVersion = version;
                replicas.clear();
                groups = sources.host().groups().stream()
                        .filter(group -> topic.isEmpty()
                                || topic.equals(group.log().descriptor().topic()))
                        .toList();
            } else {
                groups = groups.stream().filter(this::isUnsettled).toList();
            }
            return groups;
        }

        private boolean isUnsettled(RaftGroup group) {
            BrokerReport.Replica replica = Objects.requireNonNull(replicas.get(group.id()));
            return replica.leader()
                    && (replica.waiting() || !replica.progress().stream().allMatch(BrokerReport.Progress::caughtUp));
        }

        /** Runs on the Raft group's event loop. */
        private void sample(RaftGroup group) {
            if (clock.nanos() - deadlineNanos >= ABANDON_AFTER.toNanos()) {
                throw new CancellationException("the event loop is overloaded");
            }
            RaftStatus status = group.status();
            List<BrokerReport.Progress> progress = status.role() == Role.LEADER
                    ? probes.computeIfAbsent(group.id(), _ -> new ReplicationProbe(sources.tickMs()))
                            .sample(status, group.peers())
                    : served.getOrDefault(group.id(), List.of());
            BrokerReport.Replica replica = describe(group, status, progress);
            replicas.put(group.id(), replica);
            if (!replica.waiting() && BrokerReport.Progress.isMajorityResponding(progress)) {
                served.put(group.id(), progress);
            }
        }

        private CompletableFuture<BrokerReport> finishOrRepeat() {
            if (isConclusive() || clock.nanos() - deadlineNanos >= 0) {
                return CompletableFuture.completedFuture(report());
            }
            CompletableFuture<Void> due = new CompletableFuture<>();
            var _ = scheduler.schedule(
                    () -> {
                        due.complete(null);
                    },
                    SAMPLE_INTERVAL_MS,
                    TimeUnit.MILLISECONDS);
            return due.thenCompose(_ -> sample());
        }

        private boolean isConclusive() {
            return syncs.stream().allMatch(Future::isDone)
                    && checkProbes.stream().allMatch(probe -> probe.result().isDone())
                    && pings.values().stream().allMatch(Future::isDone)
                    && replicas.values().stream()
                            .filter(BrokerReport.Replica::leader)
                            .flatMap(replica -> replica.progress().stream())
                            .allMatch(progress -> progress.caughtUp()
                                    || isUnreachable(progress.replica().brokerId()));
        }

        private boolean isUnreachable(int brokerId) {
            CompletableFuture<Boolean> ping = pings.get(brokerId);
            return ping != null && !(ping.getNow(false) && peers.isConnected(brokerId));
        }

        private BrokerReport report() {
            DiskStats stats = sources.stats().get();
            boolean stalled = !syncs.stream().allMatch(Future::isDone);
            List<Problem> problems = new ArrayList<>();
            checks.forEach(check -> problems.addAll(check.checkBroker(brokerId())));
            checkProbes.forEach(probe -> problems.addAll(probe.result().getNow(List.of(probe.onTimeout()))));
            Map<String, String> facts = new TreeMap<>();
            checks.forEach(check -> facts.putAll(check.facts()));
            return new BrokerReport(
                    sources.self(),
                    sources.ready().getAsBoolean(),
                    metadataVersion,
                    new BrokerReport.Disk(stats.health(), stalled, stats.corruptRanges(), stats.repairedRanges()),
                    pings.keySet().stream()
                            .filter(id -> isUnreachable(id) || peers.hasDetour(id))
                            .toList(),
                    sources.clock().get(),
                    sources.limits().limits(),
                    ObjectStoreHealth.options(
                            sources.config(), sources.metadata().image()),
                    facts,
                    problems,
                    replicas);
        }
    }

    private BrokerReport.Replica describe(RaftGroup group, RaftStatus status, List<BrokerReport.Progress> progress) {
        PartitionReplica partition = sources.replicas().find(group.id());
        return new BrokerReport.Replica(
                status.role() == Role.LEADER,
                status.term(),
                status.commitIndex(),
                partition == null ? BrokerReport.UNKNOWN : partition.view().logStartOffset(),
                partition == null ? BrokerReport.UNKNOWN : partition.view().highWatermark(),
                status.isVoter(),
                status.configuration().voters().size(),
                status.role() == Role.LEADER && sources.inactiveCoordinator().test(group.id()),
                group.haltReason(),
                progress,
                group.log() instanceof PartitionLog log ? log.sizeBytes() : BrokerReport.UNKNOWN,
                partition == null ? TieringStatus.NONE : partition.tiering(),
                partition != null && partition.view().startsLate());
    }
}
