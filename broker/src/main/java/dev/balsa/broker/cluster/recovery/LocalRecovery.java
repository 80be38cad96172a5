package dev.balsa.broker.cluster.recovery;

import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataRecordBatch;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.ReplicaRecovery;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.broker.replication.statemachine.RecordProposal;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.log.entry.AppendState;
import dev.balsa.proto.internal.v1.MetadataRecord;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Input;
import dev.balsa.raft.core.Proposal;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.runtime.MultiRaftHost;
import dev.balsa.raft.runtime.ReplicaInspection;
import java.time.InstantSource;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Carries out the steps of a recovery on this broker. Thread-safe. */
public final class LocalRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(LocalRecovery.class);

    private final ReplicaId self;
    private final MultiRaftHost host;
    private final Replicas partitions;
    private final DirectoryFence fence;
    private final MetadataSource metadata;
    private final InstantSource wallClock;
    private final Supplier<List<RaftGroupId>> haltedGroups;

    /** @param haltedGroups the Raft groups with a log here that may be stopped, because they have halted */
    public LocalRecovery(
            ReplicaId self,
            MultiRaftHost host,
            Replicas partitions,
            DirectoryFence fence,
            MetadataSource metadata,
            InstantSource wallClock,
            Supplier<List<RaftGroupId>> haltedGroups) {
        this.haltedGroups = haltedGroups;
        this.self = self;
        this.host = host;
        this.partitions = partitions;
        this.fence = fence;
        this.metadata = metadata;
        this.wallClock = wallClock;
    }

    /** Must not fail with a reason whose status is UNAVAILABLE, which the caller takes for a lost broker. */
    CompletableFuture<BrokerInspection> inspect() {
        // In this order, so that the reported logs are no older than the reported fence.
        return fenced().thenCompose(fenced -> host.inspect().thenCompose(replicas -> inspection(fenced, replicas)));
    }

    /** Completes once the directories are durably fenced. Fails if this broker is not the recipient. */
    CompletableFuture<?> fence(ReplicaId recipient, Collection<ReplicaId> directories) {
        return checkRecipient(recipient)
                .thenCompose(_ -> fence.extend(directories))
                .thenRun(() -> LOG.warn("Cluster recovery fenced the data directories {}", directories));
    }

    /** Completes once the states are durable. Fails if this broker is not the recipient. */
    CompletableFuture<?> truncateStates(ReplicaId recipient, List<RecoveryStep.TruncateState> steps) {
        return checkRecipient(recipient)
                .thenCompose(_ -> CompletableFuture.allOf(
                        steps.stream().map(this::truncateState).toArray(CompletableFuture<?>[]::new)));
    }

    private CompletableFuture<?> truncateState(RecoveryStep.TruncateState step) {
        PartitionReplica partition = partitions.find(step.group());
        return partition == null
                ? CompletableFuture.completedFuture(null)
                : partition.recovery().truncateState(step.term(), step.lastIndex(), step.endOffset());
    }

    /** Completes once the steps are queued. Fails if this broker is not the recipient. */
    public CompletableFuture<?> force(ReplicaId recipient, List<RecoveryStep.Force> steps) {
        return checkRecipient(recipient)
                .thenCompose(_ -> fenced())
                .thenCompose(fenced -> CompletableFuture.allOf(
                        steps.stream().map(step -> force(step, fenced)).toArray(CompletableFuture<?>[]::new)));
    }

    private CompletableFuture<?> force(RecoveryStep.Force step, List<ReplicaId> fenced) {
        // A transaction coordinator learns from the metadata that it may have been rolled back. The step is repeated.
        if (!step.group().equals(RaftGroupId.METADATA)
                && !metadata.image().fenced().containsAll(fenced)) {
            return CompletableFuture.completedFuture(null);
        }
        if (step.restartIndex() > 0) {
            return restart(step);
        }
        LOG.warn(
                "Cluster recovery makes this broker the only voter of {}; any entries after {} are lost",
                step.group(),
                step.expectedLast());
        List<Proposal> proposals = step.group().equals(RaftGroupId.METADATA) ? List.of(fenceRecord(fenced)) : List.of();
        host.forceQuorum(
                step.group(),
                new Input.ForceQuorum(step.expectedLast(), step.term(), step.voters(), step.learners(), proposals));
        return CompletableFuture.completedFuture(null);
    }

    private CompletableFuture<?> restart(RecoveryStep.Force step) {
        PartitionReplica partition = partitions.find(step.group());
        return partition == null
                ? CompletableFuture.completedFuture(null)
                : partition
                        .recovery()
                        .prepareRestart(step.term(), step.restartIndex())
                        .thenAccept(prepared -> prepared.ifPresent(context -> restart(step, context)));
    }

    private void restart(RecoveryStep.Force step, AppendState context) {
        LOG.warn(
                "Cluster recovery makes this broker the only voter of {}; any records from offset {} on are lost",
                step.group(),
                context.nextOffset());
        SnapshotMetadata snapshot = new SnapshotMetadata(
                new EntryId(step.restartIndex(), step.term()),
                step.restartIndex(),
                new Configuration(List.of(self), step.learners()),
                context.encode());
        host.forceRestart(step.group(), new Input.ForceRestart(step.expectedLast(), snapshot));
    }

    private CompletableFuture<List<ReplicaId>> fenced() {
        return fence.extend(metadata.image().fenced());
    }

    /**
     * Precedes the election, so the new controller neither registers a lost directory nor allocates an id a second
     * time.
     */
    private Proposal fenceRecord(List<ReplicaId> fenced) {
        List<MetadataRecord> records = List.of(MetadataRecords.directoriesFenced(fenced));
        long nowMs = wallClock.millis();
        return new RecordProposal(MetadataRecordBatch.encode(records, nowMs), records.size(), nowMs);
    }

    private CompletableFuture<?> checkRecipient(ReplicaId recipient) {
        return recipient.equals(self)
                ? CompletableFuture.completedFuture(self)
                : Futures.failed(
                        ErrorReason.INVALID_REQUEST,
                        "data directory " + recipient + " was replaced by " + self
                                + " during the recovery; repeat the dry run");
    }

    private CompletableFuture<BrokerInspection> inspection(List<ReplicaId> fenced, List<ReplicaInspection> replicas) {
        // A log that is not reported would pass for lost, and the recovery would continue from a shorter one.
        Set<RaftGroupId> stopped = new TreeSet<>(haltedGroups.get());
        replicas.forEach(replica -> stopped.remove(replica.group()));
        var survivors = replicas.stream().map(this::survivor).toList();
        return Futures.allDone(survivors)
                .thenApply(_ -> new BrokerInspection(
                        self,
                        metadata.image().version(),
                        fenced,
                        survivors.stream().map(CompletableFuture::resultNow).toList(),
                        List.copyOf(stopped)));
    }

    private CompletableFuture<Survivor> survivor(ReplicaInspection replica) {
        PartitionReplica partition = partitions.find(replica.group());
        if (partition == null) {
            return CompletableFuture.completedFuture(survivor(replica, 0, 0));
        }
        ReplicaRecovery recovery = partition.recovery();
        return recovery.stateIndex().thenApply(index -> survivor(replica, index, recovery.compactedOffset()));
    }

    private static Survivor survivor(ReplicaInspection replica, long stateIndex, long compactedOffset) {
        RaftStatus status = replica.status();
        return new Survivor(
                replica.group(),
                status.self(),
                status.logId(),
                status.term(),
                status.leader(),
                status.committedInTerm(),
                status.role() == Role.HALTED,
                status.mayCampaign(),
                status.configuration(),
                replica.tail(),
                AppendState.after(replica.lastEntry()).nextOffset(),
                stateIndex,
                compactedOffset);
    }
}
