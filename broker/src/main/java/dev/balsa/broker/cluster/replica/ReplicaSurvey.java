package dev.balsa.broker.cluster.replica;

import dev.balsa.broker.error.Futures;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.broker.partition.state.StateLoss;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.broker.peer.PeerHandlers;
import dev.balsa.log.CorruptRange;
import dev.balsa.log.PartitionLog;
import dev.balsa.proto.internal.v1.InspectReplicaRequest;
import dev.balsa.proto.internal.v1.InspectReplicaResponse;
import dev.balsa.proto.internal.v1.RebuildServiceGrpc;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.PeerStatus;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.log.DiskState;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.runtime.RaftGroup;
import dev.balsa.raft.runtime.RaftHost;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Asks the other members of a Raft group what their replicas have, and whether the group can spare this broker's. The
 * responses only decide whether a rebuild is worth a halt; the release decides whether it is safe. Thread-safe.
 */
public record ReplicaSurvey(int brokerId, PeerCalls peers) {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /**
     * @param isMember whether the local replica is in its own configuration
     * @param appliedIndex of the local replica
     * @param others by broker id; the default instance for a broker that has not responded
     */
    record Result(boolean isMember, long appliedIndex, SortedMap<Integer, InspectReplicaResponse> others) {
        /**
         * Returns why the local replica should be rebuilt, if the leader can spare it and has what it lacks.
         *
         * @param isOverdue whether corrupt entries count although the replica has applied them
         */
        Optional<String> rebuildCause(StateLoss loss, List<CorruptRange> corruption, boolean isOverdue) {
            return others.values().stream()
                    .filter(InspectReplicaResponse::getCanSpareCaller)
                    .findFirst()
                    .flatMap(leader -> loss.isPending() && leader.hasLostIndex() && isBetter(leader, loss)
                            ? Optional.of(RebuildTrigger.LOST_STATE)
                            : deletedEntries(corruption, leader.getBaseIndex(), isOverdue ? 0 : appliedIndex));
        }

        /** Whether the loss is pending, and every other member has reported that it lacks at least the same entries. */
        boolean isLostEverywhere(StateLoss loss) {
            return loss.isPending()
                    && isMember
                    && others.values().stream().allMatch(other -> other.hasLostIndex() && !isBetter(other, loss));
        }

        private static boolean isBetter(InspectReplicaResponse other, StateLoss loss) {
            return other.getLostIndex() < loss.lastIndex();
        }

        /** Describes a range that ends after {@code afterIndex}, and whose first entry the leader has deleted. */
        private static Optional<String> deletedEntries(
                List<CorruptRange> corruption, long leaderBaseIndex, long afterIndex) {
            return corruption.stream()
                    .filter(range -> range.firstIndex() <= Math.min(range.lastIndex(), leaderBaseIndex))
                    .filter(range -> range.lastIndex() > afterIndex)
                    .findFirst()
                    .map(range -> "its entries " + range.firstIndex() + " to " + range.lastIndex() + " "
                            + RebuildTrigger.DELETED_ENTRIES);
        }
    }

    /** Serves the requests of other brokers, for the Raft groups on this host. */
    public static void serve(PeerHandlers handlers, RaftHost host, Replicas partitions) {
        handlers.add(RebuildServiceGrpc.getInspectReplicaMethod(), (_, request) -> {
            RaftGroup group = host.group(new RaftGroupId(request.getGroupId()));
            return group == null
                    ? CompletableFuture.completedFuture(InspectReplicaResponse.getDefaultInstance())
                    : CompletableFuture.supplyAsync(
                            () -> inspect(group, partitions, request.getBrokerId()), group::execute);
        });
    }

    private static InspectReplicaResponse inspect(RaftGroup group, Replicas partitions, int forBroker) {
        RaftStatus status = group.status();
        PartitionReplica partition = partitions.find(group.id());
        var response = InspectReplicaResponse.newBuilder()
                .setBaseIndex(
                        ((PartitionLog) group.log()).snapshotMetadata().id().index())
                .setCanSpareCaller(canSpare(status, group.log().diskState(), group.peers(), forBroker));
        // A state that precedes the log is about to be replaced, possibly by an incomplete one.
        if (partition != null && status.role() != Role.HALTED && partition.appliedIndex() >= status.baseIndex()) {
            response.setLostIndex(partition.stateLoss().lastIndex());
        }
        return response.build();
    }

    /** Of several replicas that yield the leadership, each counts only on those after it, so they never all halt. */
    static boolean canSpare(RaftStatus status, DiskState disk, List<PeerStatus> peers, int brokerId) {
        if (status.role() != Role.LEADER || !status.committedInTerm() || !status.isVoter() || disk.shouldNotLead()) {
            return false;
        }
        long followers = peers.stream()
                .filter(peer -> peer.memberType() == PeerStatus.MemberType.VOTER && peer.keepsUp())
                .filter(peer -> peer.replica().brokerId() != brokerId)
                .filter(peer -> peer.mayLead()
                        || (peer.hasUsableDisk() && peer.replica().brokerId() > brokerId))
                .count();
        return 1 + followers > status.configuration().voters().size() / 2;
    }

    /** The result never completes if the local replica stops first. */
    CompletableFuture<Result> of(RaftGroup group) {
        return CompletableFuture.completedFuture(group).thenComposeAsync(this::askMembers, group::execute);
    }

    private CompletableFuture<Result> askMembers(RaftGroup group) {
        RaftStatus status = group.status();
        Configuration members = status.configuration();
        long appliedIndex = group.appliedIndex();
        var request = InspectReplicaRequest.newBuilder()
                .setGroupId(group.id().value())
                .setBrokerId(brokerId)
                .build();
        List<Integer> brokers = Stream.concat(members.voters().stream(), members.learners().stream())
                .map(ReplicaId::brokerId)
                .filter(id -> id != brokerId)
                .distinct()
                .toList();
        List<CompletableFuture<InspectReplicaResponse>> responses = brokers.stream()
                .map(id -> peers.call(id, RebuildServiceGrpc.getInspectReplicaMethod(), request, TIMEOUT_NANOS)
                        .exceptionally(_ -> InspectReplicaResponse.getDefaultInstance()))
                .toList();
        return Futures.allDone(responses).thenApply(_ -> {
            SortedMap<Integer, InspectReplicaResponse> others = new TreeMap<>();
            for (int i = 0; i < brokers.size(); i++) {
                others.put(brokers.get(i), responses.get(i).resultNow());
            }
            return new Result(status.isMember(), appliedIndex, others);
        });
    }
}
