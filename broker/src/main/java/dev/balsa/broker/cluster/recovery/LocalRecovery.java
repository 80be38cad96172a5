package dev.balsa.broker.cluster.recovery;

import dev.balsa.broker.error.ErrorReason;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.metadata.MetadataRecord;
import dev.balsa.broker.metadata.MetadataRecordBatch;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.statemachine.RecordProposal;
import dev.balsa.log.entry.AppendState;
import dev.balsa.raft.GroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Input;
import dev.balsa.raft.core.Proposal;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.runtime.MultiRaftHost;
import dev.balsa.raft.runtime.ReplicaInspection;
import java.time.InstantSource;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Carries out the steps of a recovery on this broker. Thread-safe. */
public final class LocalRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(LocalRecovery.class);

    private final ReplicaId self;
    private final MultiRaftHost host;
    private final DirectoryFence fence;
    private final MetadataSource metadata;
    private final InstantSource wallClock;

    public LocalRecovery(
            ReplicaId self,
            MultiRaftHost host,
            DirectoryFence fence,
            MetadataSource metadata,
            InstantSource wallClock) {
        this.self = self;
        this.host = host;
        this.fence = fence;
        this.metadata = metadata;
        this.wallClock = wallClock;
    }

    public CompletableFuture<BrokerInspection> inspect() {
        // In this order, so that the reported logs are no older than the reported fence.
        return fenced().thenCompose(fenced -> host.inspect()
                .thenApply(replicas -> new BrokerInspection(
                        self,
                        metadata.image().version(),
                        fenced,
                        replicas.stream().map(LocalRecovery::survivor).toList())));
    }

    /** Completes once the directories are durably fenced. Fails if this broker is not the recipient. */
    public CompletableFuture<?> fence(ReplicaId recipient, Collection<ReplicaId> directories) {
        return checkRecipient(recipient)
                .thenCompose(_ -> fence.extend(directories))
                .thenRun(() -> LOG.warn("Cluster recovery fenced the data directories {}", directories));
    }

    /** Completes once the steps are queued. Fails if this broker is not the recipient. */
    public CompletableFuture<?> force(ReplicaId recipient, List<RecoveryStep.Force> steps) {
        return checkRecipient(recipient)
                .thenCompose(_ -> fenced())
                .thenAccept(fenced -> steps.forEach(step -> force(step, fenced)));
    }

    private void force(RecoveryStep.Force step, List<ReplicaId> fenced) {
        LOG.warn(
                "Cluster recovery makes this broker the only voter of {}; any entries after {} are lost",
                step.group(),
                step.expectedLast());
        List<Proposal> proposals = step.group().equals(GroupId.METADATA) ? List.of(fenceRecord(fenced)) : List.of();
        host.forceQuorum(
                step.group(), new Input.ForceQuorum(step.expectedLast(), step.term(), step.learners(), proposals));
    }

    private CompletableFuture<List<ReplicaId>> fenced() {
        return fence.extend(metadata.image().fenced());
    }

    /** Precedes the election, so the new controller neither registers a lost directory nor allocates an id a second time. */
    private Proposal fenceRecord(List<ReplicaId> fenced) {
        List<MetadataRecord> records = new MetadataRecord.DirectoriesFenced(fenced).withFeatureLevel();
        long nowMs = wallClock.millis();
        return new RecordProposal(MetadataRecordBatch.encode(records, nowMs), records.size(), nowMs);
    }

    private CompletableFuture<?> checkRecipient(ReplicaId recipient) {
        return recipient.equals(self)
                ? CompletableFuture.completedFuture(self)
                : CompletableFuture.failedFuture(Failure.of(
                                ErrorReason.INVALID_REQUEST,
                                "data directory " + recipient + " was replaced by " + self
                                        + " during the recovery; repeat the dry run")
                        .toException());
    }

    private static Survivor survivor(ReplicaInspection replica) {
        RaftStatus status = replica.status();
        return new Survivor(
                replica.group(),
                status.self(),
                status.term(),
                status.leader(),
                status.committedInTerm(),
                status.role() == Role.HALTED,
                status.configuration().voters(),
                replica.tail(),
                AppendState.after(replica.lastEntry()).nextOffset());
    }
}
