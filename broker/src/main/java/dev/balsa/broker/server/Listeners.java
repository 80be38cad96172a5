package dev.balsa.broker.server;

import dev.balsa.broker.api.memory.ClientMemory;
import dev.balsa.broker.frontend.BrokerApi;
import dev.balsa.broker.grpc.ClientListeners;
import dev.balsa.broker.grpc.ClientServices;
import dev.balsa.broker.grpc.LocalServer;
import dev.balsa.broker.grpc.MaintenanceService;
import dev.balsa.broker.grpc.RequestTracers;
import dev.balsa.broker.grpc.limits.ClientConnections;
import dev.balsa.broker.grpc.limits.RequestDecoder;
import dev.balsa.broker.grpc.protocol.CallOrigin;
import dev.balsa.broker.peer.transport.TransportSettings;
import dev.balsa.common.net.Endpoint;
import dev.balsa.raft.runtime.MultiRaftHost;
import io.grpc.Server;
import io.grpc.ServerBuilder;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Binds and owns the gRPC servers for peers and for clients, and the Kafka listener. */
final class Listeners {
    final KafkaEndpoint kafka;
    /** The client services, for the HTTP listener. */
    final LocalServer local;

    private final BrokerContext context;
    private final BrokerSettings settings;
    private final Readiness readiness = new Readiness();
    private final ClientConnections connections;
    private final Server peerServer;
    private final Server clientServer;
    /** @throws IOException if an address cannot be resolved or bound */
    Listeners(BrokerContext context, Node node, Replication replication, ControlPlane control, ApplicationLayer layer)
            throws IOException {
        this.context = context;
        settings = context.settings();
        connections = new ClientConnections(context.clock(), layer.memory(), ClientMemory.DEFAULT_BYTES);
        readiness.publish(false);
        List<ServerServiceDefinition> clientServices = ClientServices.of(
                layer.api(), control.peers.forwarding, context.threads().responses(), context.wallClock());
        peerServer = bindPeerServer(node, replication, control, layer, clientServices);
        context.resources().awaitOnClose("peer listener", GrpcServers.shutdownNow(peerServer));
        // Closes after the replicas have stopped, so that Kafka clients get the errors of their pending requests.
        kafka = KafkaEndpoint.open(context, layer, node.security(), control.connections);
        List<ServerServiceDefinition> services = new ArrayList<>(clientServices);
        services.add(new MaintenanceService(layer.api().maintenance(), control.peers.maintenance).bindService());
        local = new LocalServer(
                settings.httpListener().isEmpty()
                        ? List.of()
                        : context.faults()
                                .httpServices(services.stream()
                                        .map(RequestDecoder::bind)
                                        .toList()),
                connections,
                layer.observer(),
                context.clock());
        clientServer = bindClientServer(control, layer, services);
        context.resources().awaitOnClose("client listener", GrpcServers.shutdownNow(clientServer));
        context.resources().awaitOnClose("client calls", shutdown -> drain(replication.host, layer.api(), shutdown));
    }

    Endpoint clientEndpoint() {
        return settings.advertisedListener(clientServer.getPort());
    }

    Endpoint peerEndpoint() {
        return settings.advertisedPeerListener(peerServer.getPort());
    }

    /** Evicts stalled clients and publishes the broker's readiness. Control thread only. */
    void tick(boolean ready) {
        connections.evictSlowClients();
        readiness.publish(ready);
    }

    /** Drops all connections without draining them. */
    void abort() {
        local.shutDown();
        kafka.close();
        peerServer.shutdownNow();
        clientServer.shutdownNow();
    }

    private Server bindPeerServer(
            Node node,
            Replication replication,
            ControlPlane control,
            ApplicationLayer layer,
            List<ServerServiceDefinition> clientServices)
            throws IOException {
        Endpoint endpoint = settings.peerListener();
        Executor executor = context.threads().calls();
        ServerBuilder<?> builder = context.network().peerListener(endpoint, TransportSettings.DEFAULT, executor);
        var receiver = context.dependencies().platform().peerListener(replication.host);
        builder.addService(replication.transport.start(context.faults().wrap(receiver)))
                .addService(node.handOverPeerListener())
                .addService(ServerInterceptors.intercept(
                        new MaintenanceService(layer.api().maintenance(), null), CallOrigin.forwarded()));
        control.peers.handlers.addTo(builder, connections);
        // The later interceptor runs first, so an unverified caller gets a retriable error even from another cluster.
        builder.intercept(control.peers.callers);
        clientServices.forEach(service -> builder.addService(ClientListeners.forwarded(service, connections)));
        return GrpcServers.bind(context.faults().peers(builder), "peer.listener", endpoint);
    }

    private Server bindClientServer(
            ControlPlane control, ApplicationLayer layer, List<ServerServiceDefinition> clientServices)
            throws IOException {
        Endpoint endpoint = settings.listener();
        BrokerThreads threads = context.threads();
        ServerBuilder<?> builder = context.network()
                .clientListener(
                        endpoint,
                        threads.calls(),
                        connections,
                        new BrokerNetwork.ClientLimits(control.connections, settings.maxCallsPerConnection()));
        builder.intercept(CallOrigin.direct());
        if (settings.httpListener().isPresent()) {
            builder.addStreamTracerFactory(new RequestTracers(layer.observer(), context.clock()));
        }
        List<ServerServiceDefinition> services = new ArrayList<>(clientServices);
        services.add(readiness.service().bindService());
        services.add(ProtoReflectionServiceV1.newInstance().bindService());
        services.forEach(service -> builder.addService(RequestDecoder.bind(service)));
        return GrpcServers.bind(context.faults().clients(builder), "listener", endpoint);
    }

    private CompletableFuture<?> drain(MultiRaftHost host, BrokerApi api, ShutdownWaits shutdown)
            throws InterruptedException {
        readiness.shutdown();
        local.shutDown();
        clientServer.shutdown();
        api.stopWaiting();
        // Stop the replicas while responses can still be sent, so that uncommitted requests fail promptly.
        host.close();
        return shutdown.await(clientServer, settings.shutdownTimeout());
    }
}
