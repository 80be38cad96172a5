package dev.balsa.broker.grpc;

import dev.balsa.broker.api.BrokerApi;
import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.admin.ClusterApi;
import dev.balsa.broker.api.admin.MembershipApi;
import dev.balsa.broker.api.admin.SecurityApi;
import dev.balsa.broker.peer.Forwarder;
import dev.balsa.broker.peer.ForwardingChannels;
import dev.balsa.proto.v1.ClusterServiceGrpc;
import dev.balsa.proto.v1.MembershipServiceGrpc;
import dev.balsa.proto.v1.SecurityServiceGrpc;
import io.grpc.ServerServiceDefinition;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.Executor;

/**
 * Assembles the {@code balsa.v1} services. A service has an adapter class only if its API methods use other types than
 * its messages.
 */
public final class ClientServices {
    private ClientServices() {}
    /**
     * @param responses encodes fetch responses; must not reject tasks
     */
    public static List<ServerServiceDefinition> of(
            BrokerApi api, ForwardingChannels channels, Executor responses, InstantSource wallClock) {
        BrokerIdentity identity = api.identity();
        Forwarder forwarder = new Forwarder(channels.requests());
        Forwarder groupForwarder = new Forwarder(channels.groups());
        MetadataMessages messages = new MetadataMessages(api.metadata());
        ProduceService produce = new ProduceService(identity, api.produce(), channels.requests(), wallClock);
        OffsetService offsets = new OffsetService(identity, api.offsets(), groupForwarder);
        return List.of(
                produce.bindService(),
                new FetchService(identity, api.fetch(), channels.fetches(), responses).bindService(),
                new GroupService(identity, api.groups(), api.offsets(), groupForwarder).bindService(),
                offsets.bindService(),
                new TransactionService(identity, api.transactions(), produce, offsets, groupForwarder, forwarder)
                        .bindService(),
                new MetadataService(identity, api.metadata(), messages).bindService(),
                new TopicService(identity, api.admin(), messages, forwarder).bindService(),
                new PartitionService(identity, api.admin(), messages, forwarder).bindService(),
                membership(identity, api.membership(), forwarder),
                security(identity, api.security(), forwarder),
                cluster(identity, api.cluster()));
    }

    private static ServerServiceDefinition membership(BrokerIdentity identity, MembershipApi api, Forwarder forwarder) {
        return new ServiceBuilder(MembershipServiceGrpc.getServiceDescriptor(), identity)
                .add(MembershipServiceGrpc.getGetMembershipMethod(), forwarder, api::describe)
                .add(MembershipServiceGrpc.getCheckStopMethod(), api::checkStop)
                .add(MembershipServiceGrpc.getDrainBrokerMethod(), forwarder, api::drain)
                .add(MembershipServiceGrpc.getUndrainBrokerMethod(), forwarder, api::undrain)
                .add(MembershipServiceGrpc.getDecommissionBrokerMethod(), forwarder, api::decommission)
                .add(MembershipServiceGrpc.getAddControllerMethod(), forwarder, api::addController)
                .add(MembershipServiceGrpc.getRemoveControllerMethod(), forwarder, api::removeController)
                .add(MembershipServiceGrpc.getRebalanceMethod(), forwarder, api::rebalance)
                .add(MembershipServiceGrpc.getChangeReplicationFactorMethod(), forwarder, api::changeReplicationFactor)
                .add(MembershipServiceGrpc.getCancelMovesMethod(), forwarder, (call, _) -> api.cancelMoves(call))
                .build();
    }

    private static ServerServiceDefinition security(BrokerIdentity identity, SecurityApi api, Forwarder forwarder) {
        return new ServiceBuilder(SecurityServiceGrpc.getServiceDescriptor(), identity)
                .addImmediate(SecurityServiceGrpc.getGetPrincipalMethod(), (call, _) -> api.describePrincipal(call))
                .add(SecurityServiceGrpc.getSetUserMethod(), forwarder, api::setUser)
                .add(SecurityServiceGrpc.getDeleteUserMethod(), forwarder, api::deleteUser)
                .add(SecurityServiceGrpc.getListUsersMethod(), forwarder, (call, _) -> api.listUsers(call))
                .add(SecurityServiceGrpc.getCreateAclsMethod(), forwarder, api::createAcls)
                .add(SecurityServiceGrpc.getDeleteAclsMethod(), forwarder, api::deleteAcls)
                .add(SecurityServiceGrpc.getListAclsMethod(), forwarder, api::listAcls)
                .add(SecurityServiceGrpc.getSetQuotaMethod(), forwarder, api::setQuota)
                .add(SecurityServiceGrpc.getListQuotasMethod(), forwarder, (call, _) -> api.listQuotas(call))
                .build();
    }

    private static ServerServiceDefinition cluster(BrokerIdentity identity, ClusterApi api) {
        return new ServiceBuilder(ClusterServiceGrpc.getServiceDescriptor(), identity)
                .add(ClusterServiceGrpc.getGetClusterMethod(), (call, _) -> api.describe(call))
                .add(ClusterServiceGrpc.getDescribeReplicationMethod(), api::describeReplication)
                .add(ClusterServiceGrpc.getListReplicasMethod(), api::listReplicas)
                .addImmediate(ClusterServiceGrpc.getListDataDirectoriesMethod(), (call, _) -> api.listDirectories(call))
                .build();
    }
}
