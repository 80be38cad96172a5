package dev.balsa.broker.cluster.recovery;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.grpc.CallerVerification;
import dev.balsa.broker.grpc.protocol.CallOrigin;
import dev.balsa.broker.grpc.protocol.GrpcErrors;
import dev.balsa.broker.grpc.protocol.UnaryCalls;
import dev.balsa.broker.peer.CallChannels;
import dev.balsa.broker.peer.VerifiedDirectories;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.FenceRequest;
import dev.balsa.proto.internal.v1.ForceQuorumsRequest;
import dev.balsa.proto.internal.v1.InspectBrokerRequest;
import dev.balsa.proto.internal.v1.InspectBrokerResponse;
import dev.balsa.proto.internal.v1.RecoveryServiceGrpc;
import dev.balsa.proto.internal.v1.TruncateStatesRequest;
import dev.balsa.raft.ReplicaId;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;

/**
 * Sends maintenance calls to other brokers' peer listeners. Each call opens its own connection: a shared channel in
 * reconnect backoff would make a running broker look lost. Thread-safe.
 */
public final class MaintenanceClient implements RecoveryPeers {
    private static final long STEP_TIMEOUT_MS = 3_000;
    private static final long FORWARD_TIMEOUT_MS = 10_000;
    private static final int MAX_RESPONSE_BYTES = 32 << 20;

    private final BrokerIdentity identity;
    private final LocalRecovery local;
    private final VerifiedDirectories verified;
    private final IntFunction<String> endpoints;
    private final CallChannels network;
    private final ClientInterceptor caller;

    /**
     * @param endpoints maps a broker id to the host:port of its peer listener, or to an empty string if that is unknown
     * @param caller names this node in forwarded requests; see {@link CallerVerification}
     */
    public MaintenanceClient(
            BrokerIdentity identity,
            LocalRecovery local,
            VerifiedDirectories verified,
            IntFunction<String> endpoints,
            CallChannels network,
            ClientInterceptor caller) {
        this.caller = caller;
        this.identity = identity;
        this.local = local;
        this.verified = verified;
        this.endpoints = endpoints;
        this.network = network;
    }

    @Override
    public CompletableFuture<Optional<BrokerInspection>> inspect(int brokerId) {
        if (brokerId == identity.brokerId()) {
            return local.inspect().thenApply(Optional::of);
        }
        return send(
                        brokerId,
                        RecoveryServiceGrpc.getInspectBrokerMethod(),
                        InspectBrokerRequest.getDefaultInstance(),
                        STEP_TIMEOUT_MS)
                .handle((response, thrown) -> {
                    if (thrown == null) {
                        return verify(brokerId, response);
                    }
                    Status.Code code = Status.fromThrowable(thrown).getCode();
                    if (code == Status.Code.UNAVAILABLE || code == Status.Code.DEADLINE_EXCEEDED) {
                        return Optional.empty();
                    }
                    throw new CompletionException(failure(brokerId, thrown));
                });
    }

    /** A recovery neither takes fences from a broker nor sends them to it unless their lineage is the same. */
    private Optional<BrokerInspection> verify(int brokerId, InspectBrokerResponse response) {
        ReplicaId directory = RecoveryMessages.decode(response.getDirectory());
        // The address of a lost machine may have been given to another broker.
        if (!response.getClusterId().equals(identity.clusterId())
                || directory.brokerId() != brokerId
                || verified.isFenced(directory)) {
            return Optional.empty();
        }
        if (response.getStartId() != 0 && !verified.isAdmitted(brokerId, response.getStartId())) {
            throw new CompletionException(Failure.of(
                            ErrorReason.NO_LEADER,
                            "broker " + identity.brokerId() + " has not verified the lineage of broker " + brokerId
                                    + "; retry, and if that does not help, see the logs of both for a copied data"
                                    + " directory")
                    .toException());
        }
        return Optional.of(RecoveryMessages.decode(response));
    }

    @Override
    public CompletableFuture<?> fence(ReplicaId recipient, Collection<ReplicaId> directories) {
        if (recipient.brokerId() == identity.brokerId()) {
            return local.fence(recipient, directories);
        }
        FenceRequest request = FenceRequest.newBuilder()
                .setRecipient(RecoveryMessages.encode(recipient))
                .addAllDirectories(RecoveryMessages.encode(directories))
                .build();
        return call(recipient.brokerId(), RecoveryServiceGrpc.getFenceMethod(), request);
    }

    @Override
    public CompletableFuture<?> truncateStates(ReplicaId recipient, List<RecoveryStep.TruncateState> groups) {
        if (recipient.brokerId() == identity.brokerId()) {
            return local.truncateStates(recipient, groups);
        }
        TruncateStatesRequest request = TruncateStatesRequest.newBuilder()
                .setRecipient(RecoveryMessages.encode(recipient))
                .addAllGroups(groups.stream().map(RecoveryMessages::encode).toList())
                .build();
        return call(recipient.brokerId(), RecoveryServiceGrpc.getTruncateStatesMethod(), request);
    }

    @Override
    public CompletableFuture<?> force(ReplicaId recipient, List<RecoveryStep.Force> groups) {
        if (recipient.brokerId() == identity.brokerId()) {
            return local.force(recipient, groups);
        }
        ForceQuorumsRequest request = ForceQuorumsRequest.newBuilder()
                .setRecipient(RecoveryMessages.encode(recipient))
                .addAllGroups(groups.stream().map(RecoveryMessages::encode).toList())
                .build();
        return call(recipient.brokerId(), RecoveryServiceGrpc.getForceQuorumsMethod(), request);
    }

    /** Forwards a client's request; fails with {@link FailureException}. */
    public <Q, R> CompletableFuture<R> forward(
            RequestContext client, int brokerId, MethodDescriptor<Q, R> method, Q request) {
        UnaryOperator<Channel> headers =
                channel -> CallOrigin.onBehalfOf(client, ClientInterceptors.intercept(channel, caller));
        // The target is known to have started, so a missing service means an older version and retries cannot help.
        return send(brokerId, method, request, FORWARD_TIMEOUT_MS, headers)
                .exceptionallyCompose(thrown -> CompletableFuture.failedFuture(
                        isUnimplemented(thrown)
                                ? Failure.of(
                                                ErrorReason.UNSUPPORTED_VERSION,
                                                "broker " + brokerId
                                                        + " has to serve this request but runs an older version of Balsa")
                                        .toException()
                                : failure(brokerId, thrown)));
    }

    private <Q, R> CompletableFuture<R> call(int brokerId, MethodDescriptor<Q, R> method, Q request) {
        return send(brokerId, method, request, STEP_TIMEOUT_MS)
                .exceptionallyCompose(thrown -> CompletableFuture.failedFuture(failure(brokerId, thrown)));
    }

    private <Q, R> CompletableFuture<R> send(int brokerId, MethodDescriptor<Q, R> method, Q request, long timeoutMs) {
        return send(brokerId, method, request, timeoutMs, UnaryOperator.identity());
    }

    private <Q, R> CompletableFuture<R> send(
            int brokerId, MethodDescriptor<Q, R> method, Q request, long timeoutMs, UnaryOperator<Channel> headers) {
        String endpoint = endpoints.apply(brokerId);
        if (endpoint.isEmpty()) {
            return CompletableFuture.failedFuture(Status.UNAVAILABLE.asRuntimeException());
        }
        ManagedChannel channel = network.open(endpoint);
        CallOptions options = CallOptions.DEFAULT
                .withDeadlineAfter(timeoutMs, TimeUnit.MILLISECONDS)
                .withMaxInboundMessageSize(MAX_RESPONSE_BYTES);
        CompletableFuture<R> response = UnaryCalls.call(headers.apply(channel), method, options, request);
        var _ = response.whenComplete((_, _) -> channel.shutdownNow());
        return response;
    }

    private static boolean isUnimplemented(Throwable thrown) {
        return Status.fromThrowable(thrown).getCode() == Status.Code.UNIMPLEMENTED;
    }

    private static FailureException failure(int brokerId, Throwable thrown) {
        return GrpcErrors.ofForwarded(thrown, brokerId).toException();
    }
}
