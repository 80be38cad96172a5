package dev.balsa.broker.api.admin;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.memory.ConnectionBudget;
import dev.balsa.broker.api.memory.Evictor;
import dev.balsa.broker.api.memory.HttpBudget;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.limit.Holder;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.CloseConnectionsRequest;
import dev.balsa.proto.v1.CloseConnectionsResponse;
import dev.balsa.proto.v1.SecurityServiceGrpc;
import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** Closes the connections and ends the calls of some clients on all brokers. Needs no controller. Thread-safe. */
public final class DisconnectApi {
    private static final long PEER_TIMEOUT_MS = 3_000;
    private static final long RETRY_MS = 1_000;
    private static final String REASON = "an administrator has disconnected this client";

    private final int brokerId;
    private final ConnectionBudget connections;
    private final HttpBudget http;
    private final Evictor calls;
    private final MetadataSource metadata;
    private final PeerCalls peers;
    private final AccessControl accessControl;

    public DisconnectApi(
            int brokerId,
            ConnectionBudget connections,
            HttpBudget http,
            Evictor calls,
            MetadataSource metadata,
            PeerCalls peers,
            AccessControl accessControl) {
        this.brokerId = brokerId;
        this.connections = connections;
        this.http = http;
        this.calls = calls;
        this.metadata = metadata;
        this.peers = peers;
        this.accessControl = accessControl;
    }

    public CompletableFuture<CloseConnectionsResponse> close(RequestContext context, CloseConnectionsRequest request) {
        return accessControl.audited(context, "CloseConnections", AclOperation.ALTER, Resource.CLUSTER, () -> {
            Predicate<Holder> isSelected = selection(request, context.memory().holder());
            CloseConnectionsResponse.Builder all = CloseConnectionsResponse.newBuilder()
                    .setCalls(calls.evictAll(
                            isSelected,
                            Failure.of(ErrorReason.THROTTLED, REASON).withRetryAfterMs(RETRY_MS)))
                    .setConnections(connections.closeAll(isSelected, REASON) + http.closeAll(isSelected));
            List<CompletableFuture<CloseConnectionsResponse>> others = metadata.image().brokers().keySet().stream()
                    .filter(id -> id != brokerId && !request.getNoForward())
                    .map(id -> ask(context, id, request))
                    .toList();
            return Futures.all(others).thenApply(parts -> {
                parts.forEach(part -> all.setCalls(all.getCalls() + part.getCalls())
                        .setConnections(all.getConnections() + part.getConnections())
                        .addAllMissingBrokers(part.getMissingBrokersList()));
                return all.build();
            });
        });
    }

    /** @param own is spared, so that the response arrives. Each call has an instance that its connection shares */
    @SuppressWarnings("ReferenceEquality")
    private static Predicate<Holder> selection(CloseConnectionsRequest request, Holder own) throws FailureException {
        String principal = request.getPrincipal();
        if (principal.isEmpty() && request.getHost().isEmpty()) {
            throw FailureException.invalid("name a principal, an address, or both");
        }
        if (!principal.isEmpty() && !principal.startsWith("User:")) {
            throw FailureException.invalid(
                    "the principal " + TopicName.quoted(principal) + " has no type; write it as User:NAME");
        }
        String host = request.getHost().isEmpty() ? "" : canonical(request.getHost());
        return holder -> holder != own
                && (principal.isEmpty() || principal.equals(holder.principal()))
                && (host.isEmpty() || host.equals(holder.host()));
    }

    private static String canonical(String address) throws FailureException {
        try {
            return InetAddress.ofLiteral(address).getHostAddress();
        } catch (IllegalArgumentException e) {
            throw FailureException.invalid(
                    TopicName.quoted(address) + " is not an IP address; use one from `balsa cluster clients`");
        }
    }

    private CompletableFuture<CloseConnectionsResponse> ask(
            RequestContext context, int peerId, CloseConnectionsRequest request) {
        return peers.onBehalfOf(context)
                .call(
                        peerId,
                        SecurityServiceGrpc.getCloseConnectionsMethod(),
                        request.toBuilder().setNoForward(true).build(),
                        context.timeoutNanos(PEER_TIMEOUT_MS))
                .exceptionally(_ -> CloseConnectionsResponse.newBuilder()
                        .addMissingBrokers(peerId)
                        .build());
    }
}
