package dev.balsa.broker.cluster.replica;

import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.replication.reassignment.ReplicaRelease.Outcome;
import dev.balsa.broker.replication.statemachine.ReplicaFactory;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.io.DiskFull;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.runtime.Halt;
import dev.balsa.raft.runtime.RaftGroup;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings halted replicas back: it reopens them, and rebuilds those that keep halting from their peers. A log is
 * discarded only after its Raft group has {@linkplain RebuildPeers#release released} the replica, and one that has
 * {@linkplain DivergedReplicas diverged} is left to the operator. No progress is stored. A crash before the log is
 * dropped restarts the replica as it was, and a later one leaves an assigned replica without a log, which is rebuilt in
 * the same way.
 *
 * <p>The public methods are thread-safe. All others run on the worker of {@link ReplicaLifecycle}.
 */
public final class HaltRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(HaltRecovery.class);

    private static final Duration WRITE_POLL = Duration.ofMillis(100);
    private static final Duration RETRY = Duration.ofSeconds(3);
    private static final int MAX_REPORTED = 5;

    /** The owner of the local replicas. */
    interface Owner {
        /** Whether the replica is gone, or about to be deleted or created for another reason. */
        boolean isSuperseded(RaftGroupId group, @Nullable PartitionLog log);

        ReplicaFactory factory(PartitionLog log);

        void start(PartitionLog log) throws IOException;

        /** Durably deletes the log and the saved state of a replica that is not running. */
        void discard(RaftGroupId group) throws IOException;

        /** Creates and starts an empty replica that has no vote. */
        PartitionLog createLearner(PartitionAssignment assignment) throws IOException;
    }

    private static final class Replica {
        final RaftGroupId group;
        final HaltHistory history;

        /** Null if it has been lost or discarded. */
        volatile @Nullable PartitionLog log;

        volatile long dueNanos;
        volatile boolean isHalted;
        volatile Optional<String> report = Optional.empty();
        EntryId lastCommitted = EntryId.ZERO;
        boolean isStopped;

        /** It waits for its Raft group to stop, or for the responses of its peers. */
        volatile boolean isBusy;

        Replica(RaftGroupId group, String partition) {
            this.group = group;
            this.history = new HaltHistory(partition);
        }
    }

    private final LifecycleDependencies dependencies;
    private final Supplier<MetadataImage> image;
    private final Owner owner;
    private final DivergedReplicas diverged;
    private final Map<RaftGroupId, Replica> replicas = new ConcurrentSkipListMap<>();
    private final Set<RaftGroupId> haltedToRebuild = new HashSet<>();
    private final AtomicBoolean isPollDue = new AtomicBoolean();
    private final AtomicLong halts = new AtomicLong();
    private final AtomicLong rebuilds = new AtomicLong();

    /** Replicas start before the connections to other brokers exist. */
    private volatile @Nullable RebuildPeers peers;

    private volatile boolean isClosed;
    private volatile long refreshNanos;

    HaltRecovery(LifecycleDependencies dependencies, Supplier<MetadataImage> image, Owner owner) {
        this.dependencies = dependencies;
        this.image = image;
        this.owner = owner;
        this.diverged = new DivergedReplicas(dependencies.logs().keptLogs());
        this.refreshNanos = dependencies.clock().nanos();
    }

    public DivergedReplicas diverged() {
        return diverged;
    }

    public void rebuildWith(RebuildPeers others) {
        peers = others;
    }

    /** Does not recover the metadata log, whose halt stops the broker. */
    public void onHalted(Halt halt) {
        halts.incrementAndGet();
        RaftGroupId group = halt.log().descriptor().group();
        if (group.equals(RaftGroupId.METADATA)) {
            if (halt.hasDiverged()) {
                diverged.onMetadataDiverged(halt.log(), halt.reason());
            }
        } else if (halt.log() instanceof PartitionLog log) {
            execute(() -> {
                if (!owner.isSuperseded(group, log)) {
                    Replica replica = replica(
                            group, log.descriptor().topic(), log.descriptor().partition());
                    replica.log = log;
                    replica.isStopped = false;
                    replica.lastCommitted = halt.lastCommitted();
                    if (haltedToRebuild.remove(group)) {
                        replica.history.onRebuildRequested();
                    }
                    recordHalt(replica, halt.reason());
                    if (halt.hasDiverged()) {
                        onDiverged(replica, log, halt.reason());
                    }
                }
            });
        }
    }

    /**
     * Halts a running replica and rebuilds it without reopening it first, unless it has been rebuilt within a day. If
     * its release is rejected, it is reopened. Thread-safe.
     */
    void rebuild(RaftGroup group, String cause) {
        execute(() -> {
            Replica replica = replicas.get(group.id());
            if (replica == null || !(replica.isHalted || replica.history.isRebuilt())) {
                haltedToRebuild.add(group.id());
                group.execute(() -> group.halt(cause));
            }
        });
    }

    /** The number of halts since startup. */
    public long halts() {
        return halts.get();
    }

    /** The number of replicas that were replaced by an empty one since startup. */
    public long rebuilds() {
        return rebuilds.get();
    }

    /** Describes a few replicas that are halted or were within a day, the former first, with causes and remedies. */
    public List<String> reports() {
        Map<Boolean, List<String>> byHalted = replicas.values().stream()
                .collect(Collectors.partitioningBy(
                        replica -> replica.isHalted,
                        Collectors.flatMapping(replica -> replica.report.stream(), Collectors.toList())));
        return Stream.of(true, false)
                .flatMap(isHalted -> byHalted.getOrDefault(isHalted, List.of()).stream())
                .limit(MAX_REPORTED)
                .toList();
    }

    /**
     * Returns the Raft groups that have a log here, but may not be running right now: they have halted within a day, or
     * have diverged.
     */
    public List<RaftGroupId> groupsWithLogs() {
        Stream<RaftGroupId> halted = replicas.values().stream()
                .filter(replica -> {
                    PartitionLog log = replica.log;
                    return log != null && !log.isDropped();
                })
                .map(replica -> replica.group);
        return Stream.concat(halted, diverged.groups().stream()).toList();
    }

    /** Rebuilds an assigned replica that has no log. Thread-safe. */
    void onLogMissing(PartitionAssignment assignment) {
        execute(() -> {
            Replica replica = replica(
                    assignment.partition().group(),
                    assignment.topic(),
                    assignment.partition().partition());
            recordHalt(replica, "its log is not in the data directory");
        });
    }

    /** Whether the replica must not be deleted now, because its last writes or its membership are unknown. */
    boolean delaysRemoval(RaftGroupId group, boolean isReassignment) {
        Replica replica = replicas.get(group);
        return diverged.delaysRemoval(group)
                || (replica != null
                        && (replica.isBusy || (isReassignment && replica.isStopped && replica.log != null)));
    }

    /** Forgets the halts of a replica that has been deleted. */
    void onDeleted(RaftGroupId group) throws IOException {
        replicas.remove(group);
        diverged.onDropped(group);
        haltedToRebuild.remove(group);
    }

    /** Call it periodically. Thread-safe. */
    void poll() {
        long nowNanos = dependencies.clock().nanos();
        if (!diverged.isEmpty() && nowNanos - refreshNanos >= 0) {
            refreshNanos = nowNanos + RETRY.toNanos();
            execute(diverged::refresh);
        }
        if (replicas.values().stream().anyMatch(this::isDue) && isPollDue.compareAndSet(false, true)) {
            execute(() -> {
                isPollDue.set(false);
                replicas.values().stream().filter(this::isDue).toList().forEach(this::advance);
            });
        }
    }

    /** Thread-safe. */
    void close() {
        isClosed = true;
    }

    private Replica replica(RaftGroupId group, String topic, int partition) {
        return replicas.computeIfAbsent(group, _ -> new Replica(group, topic + "-" + partition));
    }

    private boolean isDue(Replica replica) {
        return !replica.isBusy && dependencies.clock().nanos() - replica.dueNanos >= 0;
    }

    private void recordHalt(Replica replica, String cause) {
        replica.history.onHalted(cause, dependencies.clock().nanos());
        replica.isHalted = true;
        replica.report = Optional.of(replica.history.describe() + "; the broker is recovering it");
        retryAfter(replica, replica.log == null ? Duration.ZERO : replica.history.delay());
    }

    private void advance(Replica replica) {
        PartitionLog log = replica.log;
        if (isClosed || !replica.isHalted || owner.isSuperseded(replica.group, log)) {
            replicas.remove(replica.group);
            return;
        }
        long nowNanos = dependencies.clock().nanos();
        if (nowNanos - replica.history.expiryNanos() >= 0) {
            replica.history.renew(nowNanos);
        }
        if (isBlockedByDisk(replica)) {
            return;
        }
        if (log != null && owner.factory(log).isSaving(replica.group)) {
            retryAfter(replica, WRITE_POLL);
        } else if (log == null || replica.history.remedy() == HaltHistory.Remedy.REBUILD) {
            requestRelease(replica);
        } else if (replica.history.remedy() == HaltHistory.Remedy.REOPEN) {
            stopThen(replica, () -> reopen(replica, log));
        } else if (placement(replica.group) == null) {
            // It was moved away, and cannot learn of its removal while it is halted.
            requestRelease(replica);
        } else {
            report(
                    replica,
                    "it stays halted, because a rebuild did not help; correct the cause and restart the broker, or"
                            + " move the replica to another broker");
            retryAfter(replica, RETRY);
        }
    }

    /** Returns null unless the partition should have a replica on this broker. */
    private @Nullable PartitionAssignment placement(RaftGroupId group) {
        MetadataImage current = image.get();
        PartitionAssignment assignment = current.partition(group);
        return assignment != null
                        && current.placedReplicas(assignment.partition()).contains(dependencies.self())
                ? assignment
                : null;
    }

    /** After a failed fsync, the files no longer show what is durable. */
    private boolean isBlockedByDisk(Replica replica) {
        boolean hasFailed = dependencies.hasDiskFailed().getAsBoolean();
        if (hasFailed) {
            report(replica, "it stays halted, because the disk has failed; replace the disk");
            replica.dueNanos = replica.history.expiryNanos();
        }
        return hasFailed;
    }

    private void stopThen(Replica replica, Runnable next) {
        PartitionLog log = replica.log;
        Runnable stopped = () -> {
            replica.isBusy = false;
            replica.isStopped = true;
            if (!isBlockedByDisk(replica)) {
                next.run();
            }
        };
        if (log == null || replica.isStopped) {
            stopped.run();
        } else {
            replica.isBusy = true;
            owner.factory(log).stop(replica.group, () -> execute(stopped));
        }
    }

    private void onDiverged(Replica replica, PartitionLog log, String cause) {
        stopThen(replica, () -> {
            if (!owner.isSuperseded(replica.group, log)) {
                diverged.add(log, cause);
            }
            replicas.remove(replica.group);
        });
    }

    private void reopen(Replica replica, PartitionLog log) {
        try {
            if (!log.reopen()) {
                retryAfter(replica, WRITE_POLL);
                return;
            }
            owner.start(log);
            replica.history.onReopened();
            onRunning(replica, "it was reopened from its files");
        } catch (IOException | RuntimeException e) {
            LOG.error("The replica {} cannot be reopened", log, e);
            replica.history.onReopened();
            recordHalt(replica, "it cannot be reopened: " + e.getMessage());
        }
    }

    private void requestRelease(Replica replica) {
        MetadataImage current = image.get();
        PartitionAssignment assignment = current.partition(replica.group);
        RebuildPeers others = peers;
        if (others == null || assignment == null || !dependencies.isCaughtUp().getAsBoolean()) {
            reject(replica, "this broker has not caught up with the metadata log");
            return;
        }

        List<CompletableFuture<Outcome>> responses = current.placedReplicas(assignment.partition()).stream()
                .map(ReplicaId::brokerId)
                .filter(id -> id != dependencies.self().brokerId())
                .distinct()
                .map(id -> others.release(id, replica.group, replica.lastCommitted)
                        .exceptionally(_ -> new Outcome.NotLeader()))
                .toList();
        replica.isBusy = true;
        var _ = Futures.allDone(responses)
                .thenRun(() -> execute(() -> onResponses(
                        replica,
                        responses.stream().map(CompletableFuture::resultNow).toList())));
    }

    private void onResponses(Replica replica, List<Outcome> outcomes) {
        replica.isBusy = false;
        PartitionLog log = replica.log;
        for (Outcome outcome : outcomes) {
            if (outcome instanceof Outcome.Diverged(String cause) && log != null) {
                onDiverged(replica, log, cause);
                return;
            }
        }
        for (Outcome outcome : outcomes) {
            if (outcome instanceof Outcome.Released(boolean isVerified)) {
                stopThen(replica, () -> rebuild(replica, isVerified));
                return;
            }
        }
        String reason = outcomes.isEmpty() ? "it is the only replica" : "the other replicas have no leader";
        for (Outcome outcome : outcomes) {
            if (outcome instanceof Outcome.Rejected(String rejection)) {
                reason = rejection;
            }
        }
        reject(replica, reason);
    }

    private void reject(Replica replica, String reason) {
        String remedy = replica.log == null
                ? "unless a majority of other replicas can return, stop this broker and declare it lost with"
                        + " `balsa cluster recover`"
                : "it is reopened every minute instead, so keep its files and correct the cause";
        replica.history.onRebuildRejected(dependencies.clock().nanos());
        report(replica, "it is not rebuilt while " + reason + "; " + remedy);
        retryAfter(replica, RETRY);
    }

    /** @param isVerified whether the leader is known to have the committed entries of the replica */
    private void rebuild(Replica replica, boolean isVerified) {
        if (owner.isSuperseded(replica.group, replica.log)) {
            replicas.remove(replica.group);
            return;
        }
        try {
            PartitionLog old = replica.log;
            if (old != null && !isVerified) {
                dependencies.logs().keptLogs().markUnverified(old, replica.history.describe());
            }
            owner.discard(replica.group);
            diverged.refresh();
            replica.log = null;
            replica.lastCommitted = EntryId.ZERO;
            PartitionAssignment assignment = placement(replica.group);
            if (assignment != null) {
                replica.log = owner.createLearner(assignment);
                rebuilds.incrementAndGet();
            }
            replica.history.onRebuilt();
            onRunning(
                    replica,
                    isVerified
                            ? "it was discarded, to be rebuilt from the other replicas"
                            : "it was moved to orphans/, to be rebuilt from the other replicas; they could not compare its"
                                    + " records with theirs, so delete those files yourself once you do not need them");
        } catch (IOException | RuntimeException e) {
            if (e instanceof IOException failure && DiskFull.isCauseOf(failure)) {
                PartitionLog log = replica.log;
                replica.log = log == null || log.isDropped() ? null : log;
                report(replica, "it is rebuilt once the disk has space");
                retryAfter(replica, RETRY);
            } else {
                dependencies
                        .fatal()
                        .accept("the replica of " + replica.group + " cannot be rebuilt: " + e.getMessage());
            }
        }
    }

    private void onRunning(Replica replica, String how) {
        replica.isHalted = false;
        replica.isStopped = false;
        replica.dueNanos = replica.history.expiryNanos();
        report(replica, how + "; see the broker's log, and report the cause unless the machine explains it");
    }

    private static void report(Replica replica, String state) {
        String report = replica.history.describe() + "; " + state;
        if (!replica.report.equals(Optional.of(report))) {
            replica.report = Optional.of(report);
            LOG.warn("On this broker, {}", report);
        }
    }

    private void retryAfter(Replica replica, Duration delay) {
        replica.dueNanos = dependencies.clock().nanos() + delay.toNanos();
    }

    private void execute(Runnable task) {
        try {
            dependencies.worker().execute(() -> {
                try {
                    if (!isClosed) {
                        task.run();
                    }
                } catch (RuntimeException e) {
                    dependencies.fatal().accept("failed to recover a halted replica: " + e);
                }
            });
        } catch (RejectedExecutionException e) {
            // The broker is stopping, and the caller may be an event loop.
            close();
        }
    }
}
