package dev.balsa.broker.grpc;

import dev.balsa.broker.api.admin.MaintenanceApi;
import dev.balsa.broker.api.routing.RedirectException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.proto.v1.GetFeaturesRequest;
import dev.balsa.proto.v1.GetFeaturesResponse;
import dev.balsa.proto.v1.MaintenanceServiceGrpc;
import dev.balsa.proto.v1.RecoverClusterRequest;
import dev.balsa.proto.v1.RecoverClusterResponse;
import dev.balsa.proto.v1.UpgradeFeaturesRequest;
import dev.balsa.proto.v1.UpgradeFeaturesResponse;
import io.grpc.MethodDescriptor;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Serves feature level and recovery requests, forwarding them at most once over the peer network. */
public final class MaintenanceService extends MaintenanceServiceGrpc.MaintenanceServiceImplBase {
    private static final long FORWARD_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final MaintenanceApi api;
    private final @Nullable PeerCalls peers;
    /** @param peers null on the peer listener, whose requests have been forwarded already */
    public MaintenanceService(MaintenanceApi api, @Nullable PeerCalls peers) {
        this.api = api;
        this.peers = peers;
    }

    @Override
    public void getFeatures(GetFeaturesRequest request, StreamObserver<GetFeaturesResponse> observer) {
        serve(observer, MaintenanceServiceGrpc.getGetFeaturesMethod(), request, call -> api.describeFeatures(call));
    }

    @Override
    public void upgradeFeatures(UpgradeFeaturesRequest request, StreamObserver<UpgradeFeaturesResponse> observer) {
        serve(
                observer,
                MaintenanceServiceGrpc.getUpgradeFeaturesMethod(),
                request,
                call -> api.upgradeFeatures(call, request));
    }

    @Override
    public void recoverCluster(RecoverClusterRequest request, StreamObserver<RecoverClusterResponse> observer) {
        serve(observer, MaintenanceServiceGrpc.getRecoverClusterMethod(), request, call -> api.recover(call, request));
    }

    private <Q, R> void serve(
            StreamObserver<R> observer, MethodDescriptor<Q, R> method, Q request, GrpcCall.Handler<R> handler) {
        GrpcCall.serve(
                observer,
                call -> handler.handle(call)
                        .exceptionallyCompose(
                                error -> peers != null && Futures.cause(error) instanceof RedirectException redirect
                                        ? peers.onBehalfOf(call)
                                                .call(redirect.brokerId(), method, request, FORWARD_TIMEOUT_NANOS)
                                        : CompletableFuture.failedFuture(error)));
    }
}
