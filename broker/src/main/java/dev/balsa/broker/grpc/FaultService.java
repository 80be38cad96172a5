package dev.balsa.broker.grpc;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.admin.FaultApi;
import dev.balsa.broker.api.group.GroupFaultApi;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.proto.fault.v1alpha1.ActiveFault;
import dev.balsa.proto.fault.v1alpha1.ExpireMemberResponse;
import dev.balsa.proto.fault.v1alpha1.FaultServiceGrpc;
import dev.balsa.proto.fault.v1alpha1.ForceRebalanceResponse;
import dev.balsa.proto.fault.v1alpha1.HealFaultsRequest;
import dev.balsa.proto.fault.v1alpha1.HealFaultsResponse;
import dev.balsa.proto.fault.v1alpha1.InjectFaultRequest;
import dev.balsa.proto.fault.v1alpha1.InjectFaultResponse;
import dev.balsa.proto.fault.v1alpha1.ListFaultsResponse;
import dev.balsa.proto.fault.v1alpha1.MoveCoordinatorResponse;
import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import java.util.Set;

/** Adapts {@link FaultApi} and {@link GroupFaultApi} to gRPC. */
final class FaultService implements BindableService {
    private final BrokerIdentity identity;
    private final FaultApi api;
    private final GroupFaultApi groups;
    private final Forwarder forwarder;

    FaultService(BrokerIdentity identity, FaultApi api, GroupFaultApi groups, Forwarder forwarder) {
        this.forwarder = forwarder;
        this.groups = groups;
        this.identity = identity;
        this.api = api;
    }

    @Override
    public ServerServiceDefinition bindService() {
        return new ServiceBuilder(FaultServiceGrpc.getServiceDescriptor(), identity)
                .addPerBroker(
                        FaultServiceGrpc.getInjectFaultMethod(),
                        forwarder,
                        (call, request) -> Futures.of(() -> injectFault(call, request)))
                .addPerBroker(
                        FaultServiceGrpc.getListFaultsMethod(),
                        forwarder,
                        (call, _) -> Futures.of(() -> listFaults(call)))
                .addPerBroker(
                        FaultServiceGrpc.getHealFaultsMethod(),
                        forwarder,
                        (call, request) -> Futures.of(() -> healFaults(call, request)))
                .add(
                        FaultServiceGrpc.getForceRebalanceMethod(),
                        (call, request) -> groups.rebalance(call, request.getGroup())
                                .thenApply(_ -> ForceRebalanceResponse.getDefaultInstance()))
                .add(
                        FaultServiceGrpc.getExpireMemberMethod(),
                        (call, request) -> groups.expireMember(call, request.getGroup(), request.getMemberId())
                                .thenApply(_ -> ExpireMemberResponse.getDefaultInstance()))
                .add(
                        FaultServiceGrpc.getMoveCoordinatorMethod(),
                        (call, request) -> groups.moveCoordinator(call, request.getGroup(), request.getToBroker())
                                .thenApply(_ -> MoveCoordinatorResponse.getDefaultInstance()))
                .build();
    }

    private InjectFaultResponse injectFault(RequestContext call, InjectFaultRequest request) throws FailureException {
        FaultApi.Active fault = api.inject(call, () -> FaultMessages.fault(request.getFault()), request.getLeaseMs());
        return InjectFaultResponse.newBuilder().setFault(message(fault)).build();
    }

    private ListFaultsResponse listFaults(RequestContext call) throws FailureException {
        FaultApi.Listing listing = api.list(call);
        ListFaultsResponse.Builder list = ListFaultsResponse.newBuilder()
                .setBrokerId(identity.brokerId())
                .setInjectedTotal(listing.injectedTotal());
        listing.faults().forEach(fault -> list.addFaults(message(fault)));
        return list.build();
    }

    private HealFaultsResponse healFaults(RequestContext call, HealFaultsRequest request) throws FailureException {
        return HealFaultsResponse.newBuilder()
                .addAllHealedIds(api.heal(call, Set.copyOf(request.getIdsList())))
                .build();
    }

    private static ActiveFault message(FaultApi.Active fault) {
        return ActiveFault.newBuilder()
                .setId(fault.id())
                .setFault(FaultMessages.message(fault.fault()))
                .setLeftMs(fault.remainingMs())
                .setStrikes(fault.hits())
                .build();
    }
}
