package dev.balsa.client.admin;

import dev.balsa.client.net.PartitionMessages;
import dev.balsa.proto.v1.GetFeaturesRequest;
import dev.balsa.proto.v1.GetFeaturesResponse;
import dev.balsa.proto.v1.MaintenanceServiceGrpc;
import dev.balsa.proto.v1.PartitionRecovery;
import dev.balsa.proto.v1.RecoverClusterRequest;
import dev.balsa.proto.v1.RecoverClusterResponse;
import dev.balsa.proto.v1.UpgradeFeaturesRequest;
import java.util.Collection;

/** Upgrades and disaster recovery. Calls block, retry and fail like those of {@link BalsaAdmin}. Thread-safe. */
public final class MaintenanceAdmin {
    private final BrokerCalls calls;

    MaintenanceAdmin(BrokerCalls calls) {
        this.calls = calls;
    }

    /** Returns the cluster's feature level and the levels that each broker supports. */
    public FeatureDescription describeFeatures() {
        GetFeaturesResponse response =
                calls.call(MaintenanceServiceGrpc.getGetFeaturesMethod(), GetFeaturesRequest.getDefaultInstance());
        return new FeatureDescription(
                response.getLevel(),
                response.getBrokersList().stream()
                        .map(broker -> new FeatureDescription.SupportedLevels(
                                broker.getBrokerId(), broker.getMinLevel(), broker.getMaxLevel()))
                        .toList());
    }

    /** Raises the feature level permanently. Fails with {@code INVALID_CONFIG} if a broker does not support it. */
    public void upgradeFeatures(int level) {
        calls.call(
                MaintenanceServiceGrpc.getUpgradeFeaturesMethod(),
                UpgradeFeaturesRequest.newBuilder().setLevel(level).build());
    }

    /** Lists the partitions without a live majority and changes nothing. Needs no controller quorum. */
    public RecoveryPlan planRecovery() {
        return recover(RecoverClusterRequest.getDefaultInstance());
    }

    /**
     * Takes the next step of a recovery, which may lose acknowledged records. Call it until the plan is complete.
     *
     * @param lostBrokers must contain all {@link RecoveryPlan#unreachableBrokers}, or the call fails with
     *     {@code INVALID_REQUEST}
     * @return the plan before this step
     */
    public RecoveryPlan advanceRecovery(Collection<Integer> lostBrokers) {
        return recover(RecoverClusterRequest.newBuilder()
                .setExecute(true)
                .addAllLostBrokers(lostBrokers)
                .build());
    }

    private RecoveryPlan recover(RecoverClusterRequest request) {
        RecoverClusterResponse response = calls.call(MaintenanceServiceGrpc.getRecoverClusterMethod(), request);
        return new RecoveryPlan(
                response.getComplete(),
                response.getPartitionsList().stream()
                        .map(MaintenanceAdmin::partition)
                        .toList(),
                response.getUnreachableBrokersList());
    }

    private static RecoveryPlan.Partition partition(PartitionRecovery message) {
        return new RecoveryPlan.Partition(
                PartitionMessages.fromProto(message.getTarget()),
                message.getLostVotersList(),
                message.getSourceBroker(),
                message.getEndOffset(),
                message.getBlockedBy());
    }
}
