package dev.balsa.broker.cluster.health;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.grpc.protocol.UnaryCalls;
import dev.balsa.proto.internal.v1.GetReportRequest;
import dev.balsa.proto.internal.v1.GetReportResponse;
import dev.balsa.proto.internal.v1.PingRequest;
import dev.balsa.proto.internal.v1.PingResponse;
import dev.balsa.proto.internal.v1.ReportServiceGrpc;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;

/** Serves this broker's health reports on the peer listener. */
public final class ReportService extends ReportServiceGrpc.ReportServiceImplBase {
    private final BrokerIdentity identity;
    private final BrokerInspector inspector;

    public ReportService(BrokerIdentity identity, BrokerInspector inspector) {
        this.identity = identity;
        this.inspector = inspector;
    }

    @Override
    public void getReport(GetReportRequest request, StreamObserver<GetReportResponse> observer) {
        try {
            identity.checkCluster(request.getClusterId());
            UnaryCalls.respond(observer, inspector.inspect(request.getTopic()).thenApply(ReportMessages::encode));
        } catch (FailureException e) {
            UnaryCalls.respond(observer, CompletableFuture.failedFuture(e));
        }
    }

    @Override
    public void ping(PingRequest request, StreamObserver<PingResponse> observer) {
        UnaryCalls.respond(observer, CompletableFuture.completedFuture(PingResponse.getDefaultInstance()));
    }
}
