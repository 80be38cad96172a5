package dev.balsa.broker.grpc;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.admin.ClientsApi;
import dev.balsa.broker.api.admin.ClusterApi;
import dev.balsa.broker.api.admin.ConfigApi;
import dev.balsa.broker.api.admin.DisconnectApi;
import dev.balsa.broker.api.admin.HistoryApi;
import dev.balsa.broker.api.admin.MembershipApi;
import dev.balsa.broker.api.admin.QuorumApi;
import dev.balsa.broker.api.admin.SecurityApi;
import dev.balsa.broker.api.search.SearchApi;
import dev.balsa.broker.backup.BackupApi;
import dev.balsa.broker.frontend.BrokerApi;
import dev.balsa.broker.mirror.MirrorApi;
import dev.balsa.broker.peer.ForwardingCalls;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.proto.v1.BackupServiceGrpc;
import dev.balsa.proto.v1.ClusterServiceGrpc;
import dev.balsa.proto.v1.ConfigServiceGrpc;
import dev.balsa.proto.v1.MembershipServiceGrpc;
import dev.balsa.proto.v1.MirrorServiceGrpc;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.proto.v1.SearchServiceGrpc;
import dev.balsa.proto.v1.SecurityServiceGrpc;
import io.grpc.ServerInterceptors;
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
            BrokerApi api,
            ForwardingCalls peers,
            Executor responses,
            InstantSource wallClock,
            BrokerAddresses addresses) {
        BrokerIdentity identity = api.identity();
        Forwarder forwarder = new Forwarder(peers.requests());
        Forwarder groupForwarder = new Forwarder(peers.groups());
        MetadataMessages messages = new MetadataMessages(api.metadata());
        ProduceService produce = new ProduceService(identity, api.produce(), peers.requests(), wallClock);
        OffsetService offsets = new OffsetService(identity, api.offsets(), groupForwarder);
        List<ServerServiceDefinition> services = List.of(
                produce.bindService(),
                new FetchService(identity, api.fetch(), api.replicaSelector(), addresses, peers.fetches(), responses)
                        .bindService(),
                search(identity, api.search(), peers.fetches()),
                new GroupService(identity, api.groups(), api.offsets(), groupForwarder).bindService(),
                offsets.bindService(),
                queues(api, produce),
                new TransactionService(
                                identity,
                                api.transactions(),
                                api.producers(),
                                produce,
                                offsets,
                                groupForwarder,
                                forwarder)
                        .bindService(),
                new MetadataService(identity, api.metadata(), messages, addresses).bindService(),
                new TopicService(identity, api.admin(), messages, forwarder).bindService(),
                new PartitionService(identity, api.admin(), api.elections(), messages, forwarder).bindService(),
                configs(identity, api.configs(), forwarder),
                membership(identity, api.membership(), forwarder),
                backups(identity, api.backups(), forwarder),
                mirrors(identity, api.mirrors(), forwarder),
                security(identity, api.security(), api.clients(), api.disconnects(), forwarder),
                new FaultService(identity, api.faults(), api.groupFaults(), forwarder).bindService(),
                cluster(identity, api.cluster(), api.history(), api.quorum(), forwarder));
        return services.stream()
                .map(service -> ServerInterceptors.intercept(service, addresses))
                .toList();
    }

    private static ServerServiceDefinition search(BrokerIdentity identity, SearchApi api, PeerCalls peers) {
        var method = SearchServiceGrpc.getSearchRecordsMethod();
        return new ServiceBuilder(SearchServiceGrpc.getServiceDescriptor(), identity)
                .add(
                        method,
                        (call, request) -> api.search(
                                call,
                                request,
                                (leaderId, part, timeoutNanos) ->
                                        peers.onBehalfOf(call).call(leaderId, method, part, timeoutNanos)))
                .build();
    }

    private static ServerServiceDefinition queues(BrokerApi api, ProduceService produce) {
        return new ServiceBuilder(QueueServiceGrpc.getServiceDescriptor(), api.identity())
                .add(
                        QueueServiceGrpc.getReceiveMethod(),
                        (call, request) -> api.queues().receive(call, request).thenApply(response -> {
                            // A client that leaves its records unread can be evicted.
                            call.setStalled(true);
                            return response;
                        }))
                .add(QueueServiceGrpc.getAcknowledgeMethod(), api.queues()::acknowledge)
                .add(QueueServiceGrpc.getCreateQueueMethod(), api.queueAdmin()::create)
                .add(QueueServiceGrpc.getListQueuesMethod(), api.queueAdmin()::list)
                .add(QueueServiceGrpc.getDescribeQueueMethod(), api.queueAdmin()::describe)
                .add(QueueServiceGrpc.getResetQueueMethod(), api.queueAdmin()::reset)
                .add(QueueServiceGrpc.getDeleteQueueMethod(), api.queueAdmin()::delete)
                .add(
                        QueueServiceGrpc.getRedriveQueueMethod(),
                        (call, request) -> api.redrive()
                                .redrive(
                                        call,
                                        request,
                                        writes -> produce.produce(call, writes, writes.getSerializedSize())))
                .build();
    }

    private static ServerServiceDefinition configs(BrokerIdentity identity, ConfigApi api, Forwarder forwarder) {
        return new ServiceBuilder(ConfigServiceGrpc.getServiceDescriptor(), identity)
                .addImmediate(ConfigServiceGrpc.getDescribeConfigsMethod(), api::describe)
                .add(ConfigServiceGrpc.getAlterConfigsMethod(), forwarder, api::alter)
                .addImmediate(ConfigServiceGrpc.getListConfigResourcesMethod(), api::list)
                .build();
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

    private static ServerServiceDefinition backups(BrokerIdentity identity, BackupApi api, Forwarder forwarder) {
        return new ServiceBuilder(BackupServiceGrpc.getServiceDescriptor(), identity)
                .add(BackupServiceGrpc.getCreateBackupMethod(), forwarder, api::create)
                .add(BackupServiceGrpc.getListBackupsMethod(), api::list)
                .add(BackupServiceGrpc.getDescribeBackupMethod(), api::describe)
                .add(BackupServiceGrpc.getScrubStoreMethod(), forwarder, api::scrub)
                .add(BackupServiceGrpc.getVerifyBackupMethod(), forwarder, api::verify)
                .add(BackupServiceGrpc.getDeleteBackupMethod(), forwarder, api::delete)
                .add(BackupServiceGrpc.getRestoreBackupMethod(), forwarder, api::restore)
                .add(BackupServiceGrpc.getCancelRestoreMethod(), forwarder, (call, _) -> api.cancelRestore(call))
                .add(BackupServiceGrpc.getListOrphanedObjectsMethod(), forwarder, (call, _) -> api.listOrphans(call))
                .add(BackupServiceGrpc.getDeleteOrphanedObjectsMethod(), forwarder, api::deleteOrphans)
                .add(BackupServiceGrpc.getGetBackupStatusMethod(), forwarder, (call, _) -> api.status(call))
                .build();
    }

    private static ServerServiceDefinition mirrors(BrokerIdentity identity, MirrorApi api, Forwarder forwarder) {
        return new ServiceBuilder(MirrorServiceGrpc.getServiceDescriptor(), identity)
                .add(MirrorServiceGrpc.getPutMirrorMethod(), forwarder, api::put)
                .add(MirrorServiceGrpc.getListMirrorsMethod(), forwarder, api::list)
                .add(MirrorServiceGrpc.getReportMirrorsMethod(), api::report)
                .add(MirrorServiceGrpc.getImportMirrorOffsetsMethod(), forwarder, api.imports()::offsets)
                .add(MirrorServiceGrpc.getImportMirrorQueueMethod(), forwarder, api.imports()::queue)
                .add(MirrorServiceGrpc.getPromoteMirrorsMethod(), forwarder, api::promote)
                .build();
    }

    private static ServerServiceDefinition security(
            BrokerIdentity identity,
            SecurityApi api,
            ClientsApi clients,
            DisconnectApi disconnects,
            Forwarder forwarder) {
        return new ServiceBuilder(SecurityServiceGrpc.getServiceDescriptor(), identity)
                .addImmediate(SecurityServiceGrpc.getGetPrincipalMethod(), (call, _) -> api.describePrincipal(call))
                .add(SecurityServiceGrpc.getListClientsMethod(), clients::list)
                .add(SecurityServiceGrpc.getCloseConnectionsMethod(), disconnects::close)
                .add(SecurityServiceGrpc.getSetUserMethod(), forwarder, api::setUser)
                .add(SecurityServiceGrpc.getDeleteUserMethod(), forwarder, api::deleteUser)
                .add(SecurityServiceGrpc.getAlterUserCredentialMethod(), forwarder, api::alterUserCredential)
                .add(SecurityServiceGrpc.getListUsersMethod(), forwarder, (call, _) -> api.listUsers(call))
                .add(SecurityServiceGrpc.getCreateAclsMethod(), forwarder, api::createAcls)
                .add(SecurityServiceGrpc.getDeleteAclsMethod(), forwarder, api::deleteAcls)
                .add(SecurityServiceGrpc.getListAclsMethod(), forwarder, api::listAcls)
                .add(SecurityServiceGrpc.getSetQuotaMethod(), forwarder, api::setQuota)
                .add(SecurityServiceGrpc.getListQuotasMethod(), forwarder, (call, _) -> api.listQuotas(call))
                .add(SecurityServiceGrpc.getAlterClientQuotaMethod(), forwarder, api::alterClientQuota)
                .add(
                        SecurityServiceGrpc.getListClientQuotasMethod(),
                        forwarder,
                        (call, _) -> api.listClientQuotas(call))
                .build();
    }

    private static ServerServiceDefinition cluster(
            BrokerIdentity identity, ClusterApi api, HistoryApi history, QuorumApi quorum, Forwarder forwarder) {
        return new ServiceBuilder(ClusterServiceGrpc.getServiceDescriptor(), identity)
                .add(ClusterServiceGrpc.getGetClusterMethod(), api::describe)
                .add(ClusterServiceGrpc.getGetActivityMethod(), history::activity)
                .add(ClusterServiceGrpc.getListElectionsMethod(), history::elections)
                .add(ClusterServiceGrpc.getDescribeReplicationMethod(), api::describeReplication)
                .addPerBroker(ClusterServiceGrpc.getListReplicasMethod(), forwarder, api::listReplicas)
                .add(ClusterServiceGrpc.getDescribeQuorumMethod(), forwarder, (call, _) -> quorum.describe(call))
                .addPerBroker(
                        ClusterServiceGrpc.getListDataDirectoriesMethod(),
                        forwarder,
                        (call, _) -> api.listDirectories(call))
                .build();
    }
}
