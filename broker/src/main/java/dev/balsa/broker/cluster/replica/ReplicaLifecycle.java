package dev.balsa.broker.cluster.replica;

import dev.balsa.broker.metadata.MetadataDelta;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataListener;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.ReplicaTask;
import dev.balsa.broker.replication.statemachine.ReplicaFactory;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.io.DiskFull;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.runtime.GroupDescriptor;
import dev.balsa.raft.runtime.GroupLog;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates and deletes local replicas to match the metadata. The metadata event loop queues tasks, and one worker
 * executes them in batches with one fsync each.
 *
 * <p>After a crash, replayed metadata can be older than the disk. Therefore existing logs are reused, nothing is
 * created until the metadata has caught up, and a reassignment never deletes a replica that is still a member of its
 * Raft group. Blocked tasks are retried.
 *
 * <p>Only the first log of an initial voter gets the {@linkplain Configuration#INITIAL_LOG_ID initial id}, and with it
 * a vote. Its task is kept until the log is durable, so an assigned replica with neither log nor task has been lost,
 * and {@link HaltRecovery} rebuilds it. Every later log gets a random id, and votes once a leader has promoted it.
 */
public final class ReplicaLifecycle implements MetadataListener, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaLifecycle.class);

    /**
     * The preferred leader of a new partition campaigns after this delay, which lets the other brokers create their
     * replicas.
     */
    private static final int FIRST_ELECTION_TICKS = 3;

    /**
     * The other replicas wait this many election timeouts. Creating a thousand replicas takes seconds, and the fastest
     * broker would otherwise win too many leaderships.
     */
    private static final int NON_PREFERRED_ELECTION_TIMEOUTS = 2;

    private final LifecycleDependencies dependencies;
    private final ReplicaFactory partitions;
    private final ReplicaInitializer initializer;
    private final HaltRecovery halts;
    private volatile MetadataImage image = MetadataImage.EMPTY;
    private final Object lock = new Object();
    /** The latest task per Raft group. Guarded by {@code lock}. */
    private Map<RaftGroupId, PendingTask> pending = new LinkedHashMap<>();

    private boolean scheduled;

    /** Replicas whose files may be deleted, the latest first. Guarded by {@code lock}. */
    private final Deque<RaftGroupId> stopped = new ArrayDeque<>();

    /** Stopped replicas whose files have to be kept, and cannot be completed while the disk is full. */
    private final Queue<RaftGroupId> awaitingSpace = new ConcurrentLinkedQueue<>();

    private boolean isDeleting;

    private volatile boolean isClosing;

    /** Includes logs that are not running because they await deletion. */
    private final Map<RaftGroupId, GroupLog> localLogs = new ConcurrentSkipListMap<>();

    /** Raft groups being stopped or deleted. Other tasks for them or their directories must wait. */
    private final Map<RaftGroupId, PartitionId> removing = new ConcurrentSkipListMap<>();

    /** Assigned replicas that had no log at startup, until they are reported. */
    private final Map<RaftGroupId, PartitionAssignment> missing = new ConcurrentSkipListMap<>();

    /** @param assignment null if the partition has been deleted */
    private record PendingTask(ReplicaTask task, @Nullable PartitionAssignment assignment) {}

    /** Whether the state of a replica that was moved away may still be on disk. Worker thread only. */
    private boolean mayHaveStaleState;

    public ReplicaLifecycle(LifecycleDependencies dependencies, ReplicaInitializer initializer) {
        this.dependencies = dependencies;
        this.partitions = new PartitionFactory(
                dependencies.replicas(), dependencies.partitionSettings(), dependencies.producers());
        this.initializer = initializer;
        this.halts = new HaltRecovery(dependencies, () -> image, new HaltedReplicas());
    }

    public HaltRecovery halts() {
        return halts;
    }

    /**
     * Starts the replicas on disk and resumes interrupted tasks. Blocking. Also starts replicas missing from the image,
     * which may lag the disk, so that partitions can fail over without a controller.
     */
    public void startExisting(MetadataImage loaded) throws IOException {
        image = loaded;
        SortedMap<RaftGroupId, ReplicaTask> tasks = dependencies.images().tasks();
        for (GroupLog log : dependencies.logs().groups()) {
            RaftGroupId group = log.descriptor().group();
            if (group.equals(RaftGroupId.METADATA)) {
                halts.diverged().requireIntactMetadata(log);
                continue;
            }
            localLogs.put(group, log);
            boolean isDeleted = tasks.get(group) == ReplicaTask.DELETE && loaded.partition(group) == null;
            boolean hasDiverged = halts.diverged().recover(log);
            if (!isDeleted && !hasDiverged) {
                start(log, dependencies.raftSettings());
            }
        }
        halts.diverged().listOrphans();
        tasks.forEach((group, task) -> enqueue(group, new PendingTask(task, loaded.partition(group))));
        for (PartitionAssignment assignment : loaded.partitions().values()) {
            RaftGroupId group = assignment.partition().group();
            if (loaded.placedReplicas(assignment.partition()).contains(dependencies.self())
                    && !localLogs.containsKey(group)
                    && !tasks.containsKey(group)) {
                missing.put(group, assignment);
            }
        }
        retry();
    }

    /** Until the metadata has caught up, a missing log may belong to a topic that was deleted just before a crash. */
    private void reportMissing() {
        if (!missing.isEmpty() && dependencies.isCaughtUp().getAsBoolean()) {
            missing.values().forEach(halts::onLogMissing);
            missing.clear();
        }
    }

    @Override
    public void onMetadataChange(MetadataDelta delta) {
        image = delta.image();
        delta.tasksFor(dependencies.self()).forEach((group, task) -> {
            missing.remove(group);
            PartitionAssignment assignment = delta.image().partition(group);
            enqueue(group, new PendingTask(task, assignment));
        });
        schedule();
    }

    /** Leaves queued tasks for the next startup, so that shutdown does not wait for thousands of replicas. */
    @Override
    public void close() {
        isClosing = true;
        initializer.close();
        halts.close();
    }

    /** Retries deferred tasks. Call it periodically. */
    public void retry() {
        reportMissing();
        initializer.poll();
        halts.poll();
        for (RaftGroupId group : List.copyOf(awaitingSpace)) {
            if (awaitingSpace.remove(group)) {
                onStopped(group);
            }
        }
        schedule();
    }

    private void enqueue(RaftGroupId group, PendingTask pendingTask) {
        synchronized (lock) {
            pending.put(group, pendingTask);
        }
    }

    /** Requeues a task unless a newer one has superseded it. */
    private void defer(RaftGroupId group, PendingTask pendingTask) {
        synchronized (lock) {
            pending.putIfAbsent(group, pendingTask);
        }
    }

    private void schedule() {
        synchronized (lock) {
            if (scheduled || pending.isEmpty()) {
                return;
            }
            scheduled = true;
        }
        dependencies.worker().execute(this::runPending);
    }

    private void runPending() {
        if (isClosing) {
            return;
        }
        // Read first: a batch taken during replay can hold tasks that later entries cancel.
        boolean isCaughtUp = dependencies.isCaughtUp().getAsBoolean();
        Map<RaftGroupId, PendingTask> batch;
        synchronized (lock) {
            batch = pending;
            pending = new LinkedHashMap<>();
            scheduled = false;
        }
        try {
            batch.forEach((group, pendingTask) -> {
                if (pendingTask.task() == ReplicaTask.DELETE) {
                    remove(group, pendingTask, isCaughtUp);
                }
            });
            Set<PartitionId> occupied = new HashSet<>(removing.values());
            List<PartitionAssignment> toCreate = new ArrayList<>();
            for (Map.Entry<RaftGroupId, PendingTask> entry : batch.entrySet()) {
                PartitionAssignment assignment = entry.getValue().assignment();
                if (entry.getValue().task() != ReplicaTask.CREATE || assignment == null) {
                    continue;
                }
                if (removing.containsKey(entry.getKey()) || occupied.contains(directory(assignment))) {
                    defer(entry.getKey(), entry.getValue());
                } else if (localLogs.containsKey(entry.getKey())) {
                    dependencies.images().taskDone(entry.getKey(), ReplicaTask.CREATE);
                } else if (isCaughtUp) {
                    toCreate.add(assignment);
                } else {
                    defer(entry.getKey(), entry.getValue());
                }
            }
            createUnlessDiskFull(toCreate, batch);
        } catch (IOException | RuntimeException e) {
            dependencies.fatal().accept("failed to create replicas: " + e.getMessage());
        }
    }

    private void createUnlessDiskFull(List<PartitionAssignment> assignments, Map<RaftGroupId, PendingTask> batch)
            throws IOException {
        try {
            create(assignments);
        } catch (IOException e) {
            LOG.warn(
                    "Not enough disk space to create {} replicas; retrying: {}",
                    assignments.size(),
                    DiskFull.rethrowUnlessFull(e).getMessage());
            for (PartitionAssignment assignment : assignments) {
                RaftGroupId group = assignment.partition().group();
                defer(group, Objects.requireNonNull(batch.get(group)));
            }
        }
    }

    private static PartitionId directory(PartitionAssignment assignment) {
        return new PartitionId(assignment.topic(), assignment.partition().partition());
    }

    private void create(List<PartitionAssignment> assignments) throws IOException {
        if (assignments.isEmpty()) {
            return;
        }
        if (mayHaveStaleState) {
            // After a crash, a moved replica's state would otherwise be ahead of the log that it gets on its return.
            dependencies.state().flush();
            mayHaveStaleState = false;
        }
        List<GroupDescriptor> descriptors = new ArrayList<>();
        for (PartitionAssignment assignment : assignments) {
            PartitionImage partition = assignment.partition();
            boolean wasDiscarded = dependencies.logs().rebuildMarks().contains(partition.group());
            if (wasDiscarded) {
                // A crash has interrupted a rebuild, perhaps before it deleted the saved state.
                forget(partition.group());
                dependencies.state().flush();
            }
            descriptors.add(descriptor(assignment, !wasDiscarded && partition.isInitialVoter(dependencies.self())));
        }
        RaftSettings late = lateElection();
        for (GroupLog log : dependencies.logs().create(descriptors)) {
            RaftGroupId group = log.descriptor().group();
            start(log, late);
            localLogs.put(group, log);
            dependencies.images().taskDone(group, ReplicaTask.CREATE);
        }
        LOG.info("Created {} replicas", descriptors.size());
    }

    private RaftSettings lateElection() {
        RaftSettings raft = dependencies.raftSettings();
        return raft.withFirstElectionTicks(NON_PREFERRED_ELECTION_TIMEOUTS * raft.electionTicksMax());
    }

    private GroupDescriptor descriptor(PartitionAssignment assignment, boolean isInitialVoter) {
        PartitionImage partition = assignment.partition();
        return new GroupDescriptor(
                partition.group(),
                assignment.topic(),
                assignment.topicId(),
                partition.partition(),
                dependencies.self(),
                // An odd number is never the initial id.
                isInitialVoter
                        ? Configuration.INITIAL_LOG_ID
                        : dependencies.randomIds().getAsLong() | 1,
                isInitialVoter ? partition.configurationFor(dependencies.self()) : Configuration.EMPTY);
    }

    /** @param nonPreferred the settings to use unless this replica is the preferred leader */
    private void start(GroupLog log, RaftSettings nonPreferred) throws IOException {
        if (!(log instanceof PartitionLog partition)) {
            throw new IOException("the log store holds " + log.descriptor() + ", which is not a partition log");
        }
        if (!initializer.offer(partition, this::startRestored)) {
            factory(log)
                    .start(
                            partition,
                            raftSettings(log.descriptor().initialConfiguration().voters(), nonPreferred));
        }
    }

    private void startRestored(PartitionLog log, PartitionImage partition) throws IOException {
        factory(log).start(log, raftSettings(partition.replicas(), lateElection()));
    }

    private RaftSettings raftSettings(List<ReplicaId> voters, RaftSettings nonPreferred) {
        boolean preferred = !voters.isEmpty() && voters.getFirst().equals(dependencies.self());
        return preferred ? dependencies.raftSettings().withFirstElectionTicks(FIRST_ELECTION_TICKS) : nonPreferred;
    }

    private ReplicaFactory factory(@Nullable GroupLog log) {
        return log == null
                ? partitions
                : dependencies.internalTopics().getOrDefault(log.descriptor().topic(), partitions);
    }

    private void remove(RaftGroupId group, PendingTask pendingTask, boolean isCaughtUp) {
        boolean isReassignment = pendingTask.assignment() != null;
        if (removing.containsKey(group)
                || halts.delaysRemoval(group, isReassignment)
                || (isReassignment
                        && (!isCaughtUp || !factory(localLogs.get(group)).tryRetire(group)))) {
            defer(group, pendingTask);
            return;
        }
        GroupLog log = localLogs.get(group);
        if (log != null) {
            removing.put(
                    group,
                    new PartitionId(log.descriptor().topic(), log.descriptor().partition()));
        }
        initializer.abandon(group, () -> factory(log).stop(group, () -> onStopped(group)));
    }

    private void onStopped(RaftGroupId group) {
        synchronized (lock) {
            stopped.push(group);
            if (isDeleting) {
                return;
            }
            isDeleting = true;
        }
        dependencies.worker().execute(this::deleteNext);
    }

    /**
     * Each deletion takes an fsync, so a large topic takes a minute. Deleting one replica per task lets new replicas be
     * created meanwhile. The latest goes first, because a new topic of the same name may be waiting for its directory.
     */
    private void deleteNext() {
        RaftGroupId group;
        synchronized (lock) {
            group = stopped.pop();
        }
        delete(group);
        synchronized (lock) {
            isDeleting = !stopped.isEmpty() && !isClosing;
            if (!isDeleting) {
                return;
            }
        }
        dependencies.worker().execute(this::deleteNext);
    }

    private void forget(RaftGroupId group) throws IOException {
        // After a crash the log, and with it the topic name, may already be gone.
        partitions.forget(group);
        for (ReplicaFactory factory : dependencies.internalTopics().values()) {
            factory.forget(group);
        }
    }

    private void delete(RaftGroupId group) {
        if (isClosing) {
            return;
        }
        try {
            if (localLogs.containsKey(group)) {
                dependencies.logs().drop(group);
                localLogs.remove(group);
            }
            halts.onDeleted(group);
            dependencies.logs().rebuildMarks().remove(group);
            forget(group);
            mayHaveStaleState |= image.partition(group) != null;
            dependencies.images().taskDone(group, ReplicaTask.DELETE);
            removing.remove(group);
            LOG.info("Removed the replica of {}", group);
            if (removing.isEmpty()) {
                schedule();
            }
        } catch (IOException | RuntimeException e) {
            boolean isDiskFull = e instanceof IOException failure && DiskFull.isCauseOf(failure);
            if (isDiskFull && localLogs.containsKey(group)) {
                // It stays in removing, so that no later task takes over the stopped log or its directory.
                LOG.warn("Not enough disk space to keep the files of {}; retrying: {}", group, e.getMessage());
                awaitingSpace.add(group);
            } else if (isDiskFull) {
                // The log is gone by now, so the state database soon has space again.
                removing.remove(group);
                defer(group, new PendingTask(ReplicaTask.DELETE, null));
            } else {
                dependencies.fatal().accept("the replica of " + group + " cannot be removed: " + e.getMessage());
            }
        }
    }

    /** Worker thread only. */
    private final class HaltedReplicas implements HaltRecovery.Owner {
        @Override
        public boolean isSuperseded(RaftGroupId group, @Nullable PartitionLog log) {
            if (removing.containsKey(group) || !Objects.equals(localLogs.get(group), log)) {
                return true;
            }
            synchronized (lock) {
                return log == null && pending.containsKey(group);
            }
        }

        @Override
        public ReplicaFactory factory(PartitionLog log) {
            return ReplicaLifecycle.this.factory(log);
        }

        @Override
        public void start(PartitionLog log) throws IOException {
            ReplicaLifecycle.this.start(log, dependencies.raftSettings());
        }

        @Override
        public void discard(RaftGroupId group) throws IOException {
            dependencies.logs().rebuildMarks().add(group);
            dependencies.logs().drop(group);
            localLogs.remove(group);
            forget(group);
            // A crash must not leave the old state beside the new log.
            dependencies.state().flush();
        }

        @Override
        public PartitionLog createLearner(PartitionAssignment assignment) throws IOException {

            PartitionLog log = (PartitionLog) dependencies
                    .logs()
                    .create(List.of(descriptor(assignment, /* isInitialVoter= */ false)))
                    .getFirst();
            localLogs.put(assignment.partition().group(), log);
            dependencies.logs().rebuildMarks().remove(assignment.partition().group());
            start(log);
            return log;
        }
    }
}
