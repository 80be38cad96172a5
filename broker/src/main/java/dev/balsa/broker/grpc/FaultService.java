package dev.balsa.broker.grpc;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.Futures;
import dev.balsa.broker.error.ErrorReason;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.fault.ActiveFaults;
import dev.balsa.broker.fault.Lease;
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
import org.jspecify.annotations.Nullable;

/** Injects faults into this broker. Rejects all requests unless fault injection is enabled. */
public final class FaultService extends FaultServiceGrpc.FaultServiceImplBase {
    private final BrokerIdentity identity;
    private final @Nullable ActiveFaults faults;

    /** @param faults null where fault injection is off */
    public FaultService(BrokerIdentity identity, @Nullable ActiveFaults faults) {
        this.identity = identity;
        this.faults = faults;
    }

    private interface Handler<T> {
        T handle(ActiveFaults faults) throws FailureException;
    }

    private <T> void serve(StreamObserver<T> observer, Handler<T> handler) {
        GrpcCall.serve(observer, _ -> {
            if (faults == null) {
                return Futures.failed(Failure.of(
                        ErrorReason.FAULT_INJECTION_OFF,
                        "fault injection is off at broker " + identity.brokerId()
                                + "; on a test cluster, set fault.injection.enable=true and restart it"));
            }
            try {
                return CompletableFuture.completedFuture(handler.handle(faults));
            } catch (IllegalArgumentException e) {
                return Futures.failed(Failure.of(ErrorReason.INVALID_REQUEST, String.valueOf(e.getMessage())));
            } catch (IllegalStateException e) {
                return Futures.failed(Failure.of(ErrorReason.THROTTLED, String.valueOf(e.getMessage())));
            }
        });
    }

    @Override
    public void injectFault(InjectFaultRequest request, StreamObserver<InjectFaultResponse> observer) {
        serve(observer, enabled -> {
            identity.checkCluster(request.getClusterId());
            Lease lease = enabled.inject(FaultMessages.fault(request.getFault()), request.getLeaseMs());
            return InjectFaultResponse.newBuilder()
                    .setFault(active(enabled, lease))
                    .build();
        });
    }

    @Override
    public void listFaults(ListFaultsRequest request, StreamObserver<ListFaultsResponse> observer) {
        serve(observer, enabled -> {
            ListFaultsResponse.Builder list = ListFaultsResponse.newBuilder()
                    .setBrokerId(identity.brokerId())
                    .setInjectedTotal(enabled.injectedTotal());
            enabled.active().forEach(lease -> list.addFaults(active(enabled, lease)));
            return list.build();
        });
    }

    @Override
    public void healFaults(HealFaultsRequest request, StreamObserver<HealFaultsResponse> observer) {
        serve(observer, enabled -> {
            HealFaultsResponse.Builder healed = HealFaultsResponse.newBuilder();
            enabled.heal(Set.copyOf(request.getIdsList())).forEach(lease -> healed.addHealedIds(lease.id()));
            return healed.build();
        });
    }

    private static ActiveFault active(ActiveFaults enabled, Lease lease) {
        return ActiveFault.newBuilder()
                .setId(lease.id())
                .setFault(FaultMessages.message(lease.fault()))
                .setLeftMs(enabled.remainingMs(lease))
                .setStrikes(lease.hits())
                .build();
    }
}
