package dev.balsa.broker.cluster.health;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.grpc.protocol.UnaryCalls;
import dev.balsa.broker.peer.BrokerChannels;
import dev.balsa.broker.peer.transport.PeerAddresses;
import dev.balsa.proto.internal.v1.GetReportRequest;
import dev.balsa.proto.internal.v1.PingRequest;
import dev.balsa.proto.internal.v1.ReportServiceGrpc;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;

/** Calls the {@link ReportService} of other brokers. */
public final class ReportClient implements HealthPeers {
    /** Sufficient for a broker that leads the maximum number of partitions at the maximum replication factor. */
    private static final int MAX_REPORT_BYTES = 16 << 20;

    private final BrokerIdentity identity;
    private final PeerAddresses addresses;
    private final IntPredicate connected;
    private final BrokerChannels peerChannels;
    private final Executor decoder;

    /**
     * @param connected tests whether the Raft connections to a broker are established
     * @param decoder converts the reports, which can list tens of thousands of replicas and would stall a network
     *     thread
     */
    public ReportClient(
            BrokerIdentity identity,
            PeerAddresses addresses,
            IntPredicate connected,
            BrokerChannels peerChannels,
            Executor decoder) {
        this.identity = identity;
        this.addresses = addresses;
        this.connected = connected;
        this.peerChannels = peerChannels;
        this.decoder = decoder;
    }

    @Override
    public List<Integer> ids() {
        return addresses.current().keySet().stream()
                .filter(id -> id != identity.brokerId())
                .toList();
    }

    @Override
    public String address(int brokerId) {
        return Objects.toString(addresses.current().get(brokerId), "");
    }

    @Override
    public boolean isConnected(int brokerId) {
        return connected.test(brokerId);
    }

    @Override
    public CompletableFuture<Boolean> ping(int brokerId, Duration timeout) {
        return call(brokerId, ReportServiceGrpc.getPingMethod(), PingRequest.getDefaultInstance(), timeout)
                .thenApply(_ -> true)
                .exceptionally(ReportClient::isUnimplemented);
    }

    @Override
    public CompletableFuture<BrokerReport> report(int brokerId, String topic, Duration timeout) {
        GetReportRequest request = GetReportRequest.newBuilder()
                .setClusterId(identity.clusterId())
                .setTopic(topic)
                .build();
        return call(brokerId, ReportServiceGrpc.getGetReportMethod(), request, timeout)
                .thenApplyAsync(ReportMessages::decode, decoder)
                .exceptionallyCompose(thrown -> CompletableFuture.failedFuture(
                        new IOException(describe(Status.fromThrowable(thrown)), thrown)));
    }

    private <Q, R> CompletableFuture<R> call(int brokerId, MethodDescriptor<Q, R> method, Q request, Duration timeout) {
        Channel channel = peerChannels.channel(brokerId);
        if (channel == null) {
            return CompletableFuture.failedFuture(Status.UNAVAILABLE.asException());
        }
        CallOptions options = CallOptions.DEFAULT
                .withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS)
                .withMaxInboundMessageSize(MAX_REPORT_BYTES);
        // The Raft connections show that a restarted broker is back while this channel is still reconnecting.
        CallOptions effective = isConnected(brokerId) ? options.withWaitForReady() : options;
        return UnaryCalls.call(channel, method, effective, request);
    }

    private static boolean isUnimplemented(Throwable thrown) {
        return Status.fromThrowable(thrown).getCode() == Status.Code.UNIMPLEMENTED;
    }

    private static String describe(Status status) {
        return switch (status.getCode()) {
            case DEADLINE_EXCEEDED -> "timed out";
            case UNAVAILABLE -> "connection failed";
            case UNIMPLEMENTED -> "still starting";
            default -> status.getCode() + ": " + status.getDescription();
        };
    }
}
