package dev.balsa.broker.api.admin;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.broker.security.ListenerClients;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.proto.v1.ListClientsRequest;
import dev.balsa.proto.v1.ListClientsResponse;
import dev.balsa.proto.v1.ListenerClient;
import dev.balsa.proto.v1.SecurityServiceGrpc;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Lists the clients of all brokers' listeners. Needs no controller. Thread-safe. */
public final class ClientsApi {
    private static final int MAX_CLIENTS = 1_000;
    private static final long PEER_TIMEOUT_MS = 3_000;

    /** The heap of a listed client, beside its text. */
    private static final long CLIENT_BYTES = 256;

    private static final Comparator<ListenerClient> BY_IDENTITY = Comparator.comparing(ListenerClient::getListener)
            .thenComparing(ListenerClient::getHost)
            .thenComparing(ListenerClient::getPrincipal)
            .thenComparing(ListenerClient::getClientId);

    private final int brokerId;
    private final Map<String, ListenerClients> listeners;
    private final MetadataSource metadata;
    private final PeerCalls peers;
    private final Executor worker;
    private final AccessControl accessControl;

    /** @param listeners by name, in upper case */
    public ClientsApi(
            int brokerId,
            Map<String, ListenerClients> listeners,
            MetadataSource metadata,
            PeerCalls peers,
            Executor worker,
            AccessControl accessControl) {
        this.brokerId = brokerId;
        this.listeners = listeners;
        this.metadata = metadata;
        this.peers = peers;
        this.worker = worker;
        this.accessControl = accessControl;
    }

    public CompletableFuture<ListClientsResponse> list(RequestContext context, ListClientsRequest request) {
        return accessControl.ifAllowed(context, AclOperation.DESCRIBE, Resource.CLUSTER, () -> {
            Failures.checkRange("the length of listener", request.getListener().length(), 0, 255);
            List<CompletableFuture<ListClientsResponse>> others = metadata.image().brokers().keySet().stream()
                    .filter(id -> id != brokerId && !request.getNoForward())
                    .map(id -> ask(context, id, request))
                    .toList();
            return Futures.all(others)
                    .thenComposeAsync(shares -> Futures.of(() -> merge(context, request, shares)), worker);
        });
    }

    private CompletableFuture<ListClientsResponse> ask(RequestContext context, int peerId, ListClientsRequest request) {
        return peers.onBehalfOf(context)
                .call(
                        peerId,
                        SecurityServiceGrpc.getListClientsMethod(),
                        request.toBuilder().setNoForward(true).build(),
                        context.timeoutNanos(PEER_TIMEOUT_MS))
                .exceptionally(_ -> ListClientsResponse.newBuilder()
                        .addMissingBrokers(peerId)
                        .build())
                .thenCompose(share -> Futures.of(() -> charged(context, share)));
    }

    private static ListClientsResponse charged(RequestContext context, ListClientsResponse response)
            throws FailureException {
        context.memory().reserveListing(2L * response.getSerializedSize() + CLIENT_BYTES * response.getClientsCount());
        return response;
    }

    private ListClientsResponse merge(
            RequestContext context, ListClientsRequest request, List<ListClientsResponse> shares)
            throws FailureException {
        String wanted = request.getListener().toUpperCase(Locale.ROOT);
        ListClientsResponse.Builder all = local(wanted);
        shares.forEach(all::mergeFrom);
        Set<String> names = new TreeSet<>(all.getListenersList());
        // An empty list for a misspelled name would tell the operator that the listener can be closed.
        if (!wanted.isEmpty() && !names.contains(wanted) && !request.getNoForward()) {
            throw FailureException.invalid("no broker that responded has the listener " + TopicName.quoted(wanted)
                    + "; choose one of " + String.join(", ", names));
        }
        Map<ListenerClient, ListenerClient> distinct = new TreeMap<>(BY_IDENTITY);
        all.getClientsList().forEach(client -> distinct.merge(client, client, ClientsApi::sum));
        all.clearListeners().addAllListeners(names).clearClients();
        distinct.values().stream()
                .sorted(Comparator.comparingLong(ListenerClient::getIdleMs))
                .limit(MAX_CLIENTS)
                .forEach(all::addClients);
        return charged(
                context,
                all.setTruncated(all.getTruncated() || distinct.size() > MAX_CLIENTS)
                        .build());
    }

    private static ListenerClient sum(ListenerClient one, ListenerClient other) {
        return one.toBuilder()
                .setConnections(one.getConnections() + other.getConnections())
                .setIdleMs(Math.min(one.getIdleMs(), other.getIdleMs()))
                .build();
    }

    private ListClientsResponse.Builder local(String wanted) {
        ListClientsResponse.Builder response = ListClientsResponse.newBuilder().addAllListeners(listeners.keySet());
        listeners.forEach((name, clients) -> {
            if (wanted.isEmpty() || wanted.equals(name)) {
                response.setTruncated(response.getTruncated() || clients.hasForgotten());
                clients.list()
                        .forEach(use -> response.addClients(ListenerClient.newBuilder()
                                .setListener(name)
                                .setHost(use.client().host())
                                .setPrincipal(use.client().principal())
                                .setClientId(use.client().clientId())
                                .setConnections(use.connections())
                                .setIdleMs(use.idleMs())));
            }
        });
        return response;
    }
}
