package dev.balsa.broker.api.admin;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.cluster.health.ClusterHealth;
import dev.balsa.broker.cluster.health.PartitionHealth;
import dev.balsa.broker.cluster.health.Problem;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.broker.metadata.AdvertisedListener;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.proto.v1.BrokerLimit;
import dev.balsa.proto.v1.ClusterProblem;
import dev.balsa.proto.v1.GetClusterResponse;

/** Converts the results of health checks to {@code balsa.v1} responses. */
final class HealthMessages {
    private HealthMessages() {}

    static GetClusterResponse.Builder cluster(BrokerIdentity identity, ClusterHealth health) {
        GetClusterResponse.Builder response = GetClusterResponse.newBuilder()
                .setClusterId(identity.clusterId())
                .setBrokerId(identity.brokerId())
                .setControllerQuorum(ReplicationMessages.partition(health.image(), health.controller()))
                .setRebalancing(health.image().membership().rebalancing())
                .setMoveThrottleBytesPerSecond(health.image().membership().throttleBytesPerSecond())
                .setControllerId(health.controller().leaderId())
                .setControllerEpoch(health.controller().term())
                .setMetadataVersion(health.image().version())
                .setTopics(health.image().topics().size())
                .setPartitions(health.partitions().size())
                .setHealthy(health.isHealthy());
        for (PartitionHealth partition : health.partitions()) {
            if (health.image().backups().isRestoring(partition.id().topic())) {
                continue;
            }
            if (!partition.hasLeader()) {
                response.addLeaderless(CommonMessages.target(partition.id()));
            }
            if (partition.isUnderReplicated()) {
                response.addUnderReplicated(CommonMessages.target(partition.id()));
            }
        }
        if (health.controller().isUnderReplicated()) {
            response.addUnderReplicated(
                    CommonMessages.target(health.controller().id()));
        }
        for (ClusterHealth.Broker broker : health.brokers()) {
            BrokerRegistration registration = broker.registration();
            response.addBrokersBuilder()
                    .setId(registration.id())
                    .addAllListeners(registration.listeners().stream()
                            .map(AdvertisedListener::toMessage)
                            .toList())
                    .setPeerEndpoint(registration.peerEndpoint())
                    .setIncarnation(registration.incarnation().toString())
                    .setAlive(broker.alive())
                    .setRack(registration.rack())
                    .setState(
                            health.image().membership().state(registration.id()).name())
                    .setControllerVoter(broker.controllerVoter())
                    .setControllerOnly(registration.controllerOnly())
                    .setSizeBytes(broker.sizeBytes())
                    .setLastContactMs(broker.lastContactMs())
                    .setLeaders(broker.leaders())
                    .setReplicas(broker.replicas())
                    .setDisk(broker.disk().state())
                    .setCorruptRanges(broker.disk().corruptRanges())
                    .setRepairedRanges(broker.disk().repairedRanges())
                    .addAllLimits(
                            broker.limits().stream().map(HealthMessages::limit).toList());
        }
        health.problems().forEach(problem -> response.addProblems(problem(problem)));
        health.warnings().forEach(warning -> response.addWarnings(problem(warning)));
        return response;
    }

    private static BrokerLimit limit(LimitUsage usage) {
        return BrokerLimit.newBuilder()
                .setName(usage.limit().id())
                .setUnit(usage.limit().unit().name())
                .setUsed(usage.used())
                .setMax(usage.max())
                .setRejections(usage.rejections())
                .setEvictions(usage.evictions())
                .setHolder(usage.largest().holder())
                .setHolderUsed(usage.largest().used())
                .setLevel(usage.level().name())
                .setRemedy(usage.limit().remedy())
                .build();
    }

    static ClusterProblem problem(Problem problem) {
        return ClusterProblem.newBuilder()
                .setKind(problem.kind())
                .setBrokerId(problem.brokerId())
                .setMessage(problem.message())
                .build();
    }
}
