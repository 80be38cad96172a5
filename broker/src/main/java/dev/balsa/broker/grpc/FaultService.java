package dev.balsa.broker.grpc;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.admin.FaultApi;
import dev.balsa.proto.fault.v1alpha1.ActiveFault;
import dev.balsa.proto.fault.v1alpha1.FaultServiceGrpc;
import dev.balsa.proto.fault.v1alpha1.HealFaultsRequest;
import dev.balsa.proto.fault.v1alpha1.HealFaultsResponse;
import dev.balsa.proto.fault.v1alpha1.InjectFaultRequest;
import dev.balsa.proto.fault.v1alpha1.InjectFaultResponse;
import dev.balsa.proto.fault.v1alpha1.ListFaultsRequest;
import dev.balsa.proto.fault.v1alpha1.ListFaultsResponse;
import io.grpc.stub.StreamObserver;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Adapts {@link FaultApi} to gRPC. */
public final class FaultService extends FaultServiceGrpc.FaultServiceImplBase {
    private final BrokerIdentity identity;
    private final FaultApi api;

    public FaultService(BrokerIdentity identity, FaultApi api) {
        this.identity = identity;
        this.api = api;
    }

    @Override
    public void injectFault(InjectFaultRequest request, StreamObserver<InjectFaultResponse> observer) {
        GrpcCall.serve(observer, call -> {
            identity.checkCluster(request.getClusterId());
            FaultApi.Active fault =
                    api.inject(call, () -> FaultMessages.fault(request.getFault()), request.getLeaseMs());
            return CompletableFuture.completedFuture(
                    InjectFaultResponse.newBuilder().setFault(message(fault)).build());
        });
    }

    @Override
    public void listFaults(ListFaultsRequest request, StreamObserver<ListFaultsResponse> observer) {
        GrpcCall.serve(observer, call -> {
            FaultApi.Listing listing = api.list(call);
            ListFaultsResponse.Builder list = ListFaultsResponse.newBuilder()
                    .setBrokerId(identity.brokerId())
                    .setInjectedTotal(listing.injectedTotal());
            listing.faults().forEach(fault -> list.addFaults(message(fault)));
            return CompletableFuture.completedFuture(list.build());
        });
    }

    @Override
    public void healFaults(HealFaultsRequest request, StreamObserver<HealFaultsResponse> observer) {
        GrpcCall.serve(
                observer,
                call -> CompletableFuture.completedFuture(HealFaultsResponse.newBuilder()
                        .addAllHealedIds(api.heal(call, Set.copyOf(request.getIdsList())))
                        .build()));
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
