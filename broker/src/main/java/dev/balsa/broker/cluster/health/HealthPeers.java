package dev.balsa.broker.cluster.health;

import dev.balsa.broker.peer.PeerCallException;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.broker.peer.PeerHandlers;
import dev.balsa.broker.peer.transport.PeerAddresses;
import dev.balsa.proto.internal.v1.GetReportRequest;
import dev.balsa.proto.internal.v1.PingRequest;
import dev.balsa.proto.internal.v1.PingResponse;
import dev.balsa.proto.internal.v1.ReportServiceGrpc;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.IntPredicate;

/** The other brokers, as health checks reach them. Thread-safe and non-blocking. */
public final class HealthPeers {
    /** Sufficient for a broker that leads the maximum number of partitions at the maximum replication factor. */
    public static final int MAX_REPORT_BYTES = 16 << 20;

    private final int localId;
    private final PeerAddresses addresses;
    private final IntPredicate connected;
    private final IntPredicate detoured;
    private final PeerCalls peers;
    private final Executor decoder;

    /**
     * @param connected tests whether the Raft connections to a broker are established
     * @param decoder converts the reports, which can list tens of thousands of replicas and would stall a network
     *     thread
     */
    public HealthPeers(
            int localId,
            PeerAddresses addresses,
            IntPredicate connected,
            IntPredicate detoured,
            PeerCalls peers,
            Executor decoder) {
        this.localId = localId;
        this.addresses = addresses;
        this.connected = connected;
        this.detoured = detoured;
        this.peers = peers;
        this.decoder = decoder;
    }

    /** Serves this broker's reports. */
    public static void serve(PeerHandlers handlers, BrokerInspector inspector) {
        handlers.add(
                ReportServiceGrpc.getGetReportMethod(),
                (_, request) -> inspector.inspect(request.getTopic()).thenApply(ReportMessages::encode));
        handlers.add(
                ReportServiceGrpc.getPingMethod(),
                (_, _) -> CompletableFuture.completedFuture(PingResponse.getDefaultInstance()));
    }

    /** Returns the ids of all other brokers whose address is known. */
    List<Integer> ids() {
        return addresses.current().keySet().stream().filter(id -> id != localId).toList();
    }

    /** Returns the host:port of a broker's peer listener, or an empty string if it is unknown. */
    String address(int brokerId) {
        return Objects.toString(addresses.current().get(brokerId), "");
    }

    /** Returns whether the Raft connections to a broker are established. */
    boolean isConnected(int brokerId) {
        return connected.test(brokerId);
    }

    /** Returns whether the traffic to a broker passes through another one, because the direct link is broken. */
    boolean hasDetour(int brokerId) {
        return detoured.test(brokerId);
    }

    /** Makes one round trip to a broker; the result says whether it succeeded within the timeout. */
    CompletableFuture<Boolean> ping(int brokerId, Duration timeout) {
        return peers.call(
                        brokerId,
                        ReportServiceGrpc.getPingMethod(),
                        PingRequest.getDefaultInstance(),
                        timeout.toNanos())
                .handle((_, thrown) ->
                        thrown == null || PeerCallException.kindOf(thrown) == PeerCallException.Kind.NOT_SERVED);
    }

    /** Runs {@link BrokerInspector#inspect} on a broker; fails with a message that names the cause. */
    CompletableFuture<BrokerReport> report(int brokerId, String topic, Duration timeout) {
        GetReportRequest request = GetReportRequest.newBuilder().setTopic(topic).build();
        return peers.call(brokerId, ReportServiceGrpc.getGetReportMethod(), request, timeout.toNanos())
                .thenApplyAsync(ReportMessages::decode, decoder)
                .exceptionallyCompose(
                        thrown -> CompletableFuture.failedFuture(new IOException(describe(thrown), thrown)));
    }

    private static String describe(Throwable thrown) {
        return switch (PeerCallException.kindOf(thrown)) {
            case TIMED_OUT -> "timed out";
            case UNAVAILABLE -> "connection failed";
            case NOT_SERVED -> "still starting";
            case OTHER ->
                String.valueOf(
                        Objects.requireNonNullElse(thrown.getCause(), thrown).getMessage());
        };
    }
}
