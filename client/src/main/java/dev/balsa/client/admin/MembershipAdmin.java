package dev.balsa.client.admin;

import dev.balsa.client.net.PartitionMessages;
import dev.balsa.proto.v1.AddControllerRequest;
import dev.balsa.proto.v1.CancelMovesRequest;
import dev.balsa.proto.v1.ChangeReplicationFactorRequest;
import dev.balsa.proto.v1.CheckStopRequest;
import dev.balsa.proto.v1.CheckStopResponse;
import dev.balsa.proto.v1.DecommissionBrokerRequest;
import dev.balsa.proto.v1.DrainBrokerRequest;
import dev.balsa.proto.v1.GetMembershipRequest;
import dev.balsa.proto.v1.MembershipServiceGrpc;
import dev.balsa.proto.v1.MembershipStatus;
import dev.balsa.proto.v1.RebalanceRequest;
import dev.balsa.proto.v1.RemoveControllerRequest;
import dev.balsa.proto.v1.UndrainBrokerRequest;
import java.util.Collection;
import java.util.TreeMap;

/**
 * Grows, shrinks and balances a cluster. A change returns once the controller has recorded its goal; the cluster then
 * works towards it, and {@link #describe} shows the progress. Changes are idempotent. One that would cost a quorum
 * fails with the reason {@code QUORUM_AT_RISK} and names the partitions. Calls block, retry and fail like those of
 * {@link BalsaAdmin}. Thread-safe.
 */
public final class MembershipAdmin {
    private final BrokerCalls calls;

    MembershipAdmin(BrokerCalls calls) {
        this.calls = calls;
    }

    /** Checks whether these brokers can be stopped now. Works without a controller. */
    public StopCheck checkStop(Collection<Integer> brokerIds) {
        calls.preferResponsiveBroker();
        CheckStopRequest request =
                CheckStopRequest.newBuilder().addAllBrokerIds(brokerIds).build();
        CheckStopResponse response = calls.call(MembershipServiceGrpc.getCheckStopMethod(), request);
        return new StopCheck(
                response.getAtRiskList().stream()
                        .map(PartitionMessages::fromProto)
                        .toList(),
                ResponseMapper.problems(response.getBlockersList()),
                ResponseMapper.problems(response.getWarningsList()));
    }

    /** @param includeProgress fill in {@link MembershipDescription.Move#percentCopied}, which runs a health check */
    public MembershipDescription describe(boolean includeProgress) {
        GetMembershipRequest request = GetMembershipRequest.newBuilder()
                .setIncludeProgress(includeProgress)
                .build();
        return description(calls.call(MembershipServiceGrpc.getGetMembershipMethod(), request)
                .getStatus());
    }

    /** Makes a broker hand over its leaderships until {@link #undrain}. Its replicas stay.
     *
     * @param force also if stopping it, together with the other drained brokers, would cost a quorum
     */
    public MembershipDescription drain(int brokerId, boolean force) {
        DrainBrokerRequest request = DrainBrokerRequest.newBuilder()
                .setBrokerId(brokerId)
                .setForce(force)
                .build();
        return description(calls.call(MembershipServiceGrpc.getDrainBrokerMethod(), request)
                .getStatus());
    }

    /** Ends a drain, or cancels a decommission that has not completed. */
    public MembershipDescription undrain(int brokerId) {
        UndrainBrokerRequest request =
                UndrainBrokerRequest.newBuilder().setBrokerId(brokerId).build();
        return description(calls.call(MembershipServiceGrpc.getUndrainBrokerMethod(), request)
                .getStatus());
    }

    /**
     * Moves all replicas off a running or dead broker that is not a controller, then removes it. Its data directory can
     * never rejoin. The removal waits while health reports {@code DIVERGED} for the broker.
     */
    public MembershipDescription decommission(int brokerId, MoveOptions options) {
        return decommission(brokerId, options, false);
    }

    /**
     * Like {@link #decommission(int, MoveOptions)}.
     *
     * @param force remove a broker that is down although it had reported {@code DIVERGED}; a new report ends this
     */
    public MembershipDescription decommission(int brokerId, MoveOptions options, boolean force) {
        DecommissionBrokerRequest.Builder request = DecommissionBrokerRequest.newBuilder()
                .setBrokerId(brokerId)
                .setForce(force)
                .setValidateOnly(options.dryRun());
        options.throttleBytesPerSecond().ifPresent(request::setThrottleBytesPerSecond);
        return description(calls.call(MembershipServiceGrpc.getDecommissionBrokerMethod(), request.build())
                .getStatus());
    }

    /** Makes a running broker a controller. */
    public MembershipDescription addController(int brokerId) {
        AddControllerRequest request =
                AddControllerRequest.newBuilder().setBrokerId(brokerId).build();
        return description(calls.call(MembershipServiceGrpc.getAddControllerMethod(), request)
                .getStatus());
    }

    /** Removes a running or dead broker from the controllers. It keeps its partitions. */
    public MembershipDescription removeController(int brokerId) {
        RemoveControllerRequest request =
                RemoveControllerRequest.newBuilder().setBrokerId(brokerId).build();
        return description(calls.call(MembershipServiceGrpc.getRemoveControllerMethod(), request)
                .getStatus());
    }

    /**
     * Spreads replicas over racks, and evens out the replicas and preferred leaders per broker. Fails while a broker is
     * down.
     */
    public MembershipDescription rebalance(MoveOptions options) {
        RebalanceRequest.Builder request = RebalanceRequest.newBuilder().setValidateOnly(options.dryRun());
        options.throttleBytesPerSecond().ifPresent(request::setThrottleBytesPerSecond);
        return description(calls.call(MembershipServiceGrpc.getRebalanceMethod(), request.build())
                .getStatus());
    }

    /** Adds or removes replicas of all partitions of a topic, which may be an internal one. */
    public MembershipDescription changeReplicationFactor(String topic, int factor, MoveOptions options) {
        ChangeReplicationFactorRequest.Builder request = ChangeReplicationFactorRequest.newBuilder()
                .setTopic(topic)
                .setReplicationFactor(factor)
                .setValidateOnly(options.dryRun());
        options.throttleBytesPerSecond().ifPresent(request::setThrottleBytesPerSecond);
        return description(calls.call(MembershipServiceGrpc.getChangeReplicationFactorMethod(), request.build())
                .getStatus());
    }

    /**
     * Ends a rebalance and all changes of replication factors, and reverts the reassignments in progress. Decommissions
     * continue.
     */
    public MembershipDescription cancelMoves() {
        CancelMovesRequest request = CancelMovesRequest.newBuilder().build();
        return description(calls.call(MembershipServiceGrpc.getCancelMovesMethod(), request)
                .getStatus());
    }

    private static MembershipDescription description(MembershipStatus status) {
        return new MembershipDescription(
                status.getControllersList(),
                status.getControllerVotersList(),
                status.getDrainedBrokersList(),
                status.getDecommissioningBrokersList(),
                status.getDownBrokersList(),
                status.getRebalancing(),
                new TreeMap<>(status.getReplicationFactorsMap()),
                status.getThrottleBytesPerSecond(),
                status.getMovesList().stream()
                        .map(move -> new MembershipDescription.Move(
                                PartitionMessages.fromProto(move.getTarget()),
                                move.getReplicasList(),
                                move.getTargetReplicasList(),
                                move.getStarted(),
                                move.getPercentCopied()))
                        .toList(),
                status.getRemainingMoves());
    }
}
