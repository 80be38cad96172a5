package dev.balsa.broker.server;

import dev.balsa.broker.api.memory.ConnectionBudget;
import dev.balsa.broker.api.memory.FairExecutor;
import dev.balsa.broker.config.BrokerKeys;
import dev.balsa.broker.config.ListenerConfig;
import dev.balsa.broker.config.ListenerProtocol;
import dev.balsa.broker.frontend.BrokerApi;
import dev.balsa.broker.grpc.BrokerAddresses;
import dev.balsa.broker.grpc.ClientListeners;
import dev.balsa.broker.grpc.ClientServices;
import dev.balsa.broker.grpc.LocalServer;
import dev.balsa.broker.grpc.MaintenanceService;
import dev.balsa.broker.grpc.RequestTracers;
import dev.balsa.broker.grpc.limits.ClientConnections;
import dev.balsa.broker.grpc.limits.RequestDecoder;
import dev.balsa.broker.grpc.protocol.CallOrigin;
import dev.balsa.broker.http.listener.ListenerDependencies;
import dev.balsa.broker.http.listener.ListenerExtension;
import dev.balsa.broker.metadata.AdvertisedListener;
import dev.balsa.broker.peer.transport.TransportSettings;
import dev.balsa.common.net.Endpoint;
import dev.balsa.raft.runtime.MultiRaftHost;
import io.grpc.Server;
import io.grpc.ServerBuilder;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Binds and owns the listeners for peers, for gRPC clients and for Kafka clients. */
final class Listeners {
    /** The client services, for the HTTP listener. */
    final LocalServer local;

    private final BrokerContext context;
    private final BrokerSettings settings;
    private final Readiness readiness = new Readiness();
    private final ClientConnections connections;
    private final ConnectionBudget budget;
    private final FairExecutor workers;
    private final Server peerServer;
    private final List<Server> grpcServers = new ArrayList<>();
    private final List<ListenerExtension.Bound> kafkaServers = new ArrayList<>();
    private final List<AdvertisedListener> advertised = new ArrayList<>();

    /** @throws IOException if an address cannot be resolved or bound */
    Listeners(BrokerContext context, Node node, Replication replication, ControlPlane control, ApplicationLayer layer)
            throws IOException {
        this.context = context;
        settings = context.settings();
        connections = new ClientConnections(
                context.clock(),
                layer.memory(),
                control.connections.sockets().inboundBytes(),
                layer.api().access()::holder);
        budget = control.connections;
        workers = new FairExecutor(
                context.threads().calls(), context.threads().sizes().calls());
        readiness.publish(false);
        List<ListenerConfig> grpc = settings.listeners(ListenerProtocol.GRPC);
        var addresses = new BrokerAddresses(
                layer.api().metadata()::broker, grpc.getFirst().name());
        List<ServerServiceDefinition> clientServices = ClientServices.of(
                layer.api(), control.peers.forwarding, context.threads().responses(), context.wallClock(), addresses);
        peerServer = bindPeerServer(node, replication, control, layer, clientServices);
        context.resources().awaitOnClose("peer listener", GrpcServers.shutdownNow(peerServer));
        // They close after the replicas have stopped, so that Kafka clients get the errors of their pending requests.
        for (ListenerConfig listener : settings.listeners(ListenerProtocol.KAFKA)) {
            bindKafkaServer(listener, node, layer);
        }
        List<ServerServiceDefinition> services = new ArrayList<>(clientServices);
        services.add(ServerInterceptors.intercept(
                new MaintenanceService(layer.api().maintenance(), control.peers.maintenance), addresses));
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
        for (ListenerConfig listener : grpc) {
            bindGrpcServer(listener, node, layer, services);
        }
        context.resources().awaitOnClose("client calls", shutdown -> drain(replication.host, layer.api(), shutdown));
    }

    /** The client listeners, with their bound ports. */
    List<AdvertisedListener> advertised() {
        return List.copyOf(advertised);
    }

    Endpoint peerEndpoint() {
        return settings.advertisedPeerListener(peerServer.getPort());
    }

    /** Evicts stalled clients and publishes the broker's readiness. Control thread only. */
    void tick(boolean ready) {
        connections.evictSlowClients();
        budget.tick();
        readiness.publish(ready);
    }

    /** Drops all connections without draining them. */
    void abort() {
        local.shutDown();
        kafkaServers.forEach(ListenerExtension.Bound::close);
        peerServer.shutdownNow();
        grpcServers.forEach(Server::shutdownNow);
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
        var receiver = context.dependencies().platform().peerListener(replication.host);
        var raft = replication.transport.start(context.faults().wrap(receiver));
        ServerBuilder<?> builder = context.network().peerListener(endpoint, TransportSettings.DEFAULT, executor, raft);
        builder.addService(node.handOverPeerListener())
                .addService(control.peers.detourService(layer.memory()))
                .addService(ServerInterceptors.intercept(
                        new MaintenanceService(layer.api().maintenance(), null), CallOrigin.forwarded()));
        control.peers.handlers.addTo(builder, connections);
        // The later interceptor runs first, so an unverified caller gets a retriable error even from another cluster.
        builder.intercept(control.peers.callers);
        clientServices.forEach(service -> builder.addService(ClientListeners.forwarded(service, connections)));
        return GrpcServers.bind(context.faults().peers(builder), "peer.listener=" + endpoint);
    }

    private void bindKafkaServer(ListenerConfig listener, Node node, ApplicationLayer layer) throws IOException {
        var dependencies = new ListenerDependencies(
                listener,
                layer.api(),
                node.security().listener(listener.name()),
                layer.memory(),
                layer.observer(),
                budgetOf(listener, node),
                context.faults()::isPaused);
        ListenerExtension.Bound server = context.network().kafkaListener(dependencies);
        kafkaServers.add(context.resources().add("listener " + listener.name(), server));
        advertise(listener, server.port());
    }

    private void bindGrpcServer(
            ListenerConfig listener, Node node, ApplicationLayer layer, List<ServerServiceDefinition> clientServices)
            throws IOException {
        BrokerThreads threads = context.threads();
        ServerBuilder<?> builder = context.network()
                .clientListener(
                        listener,
                        threads.calls(),
                        connections,
                        new BrokerNetwork.ClientLimits(
                                budgetOf(listener, node), settings.maxCallsPerConnection(), workers));
        builder.intercept(CallOrigin.direct(listener.name()));
        if (settings.httpListener().isPresent()) {
            builder.addStreamTracerFactory(new RequestTracers(layer.observer(), context.clock()));
        }
        List<ServerServiceDefinition> services = new ArrayList<>(clientServices);
        services.add(readiness.service().bindService());
        services.add(ProtoReflectionServiceV1.newInstance().bindService());
        services.forEach(service -> builder.addService(RequestDecoder.bind(service)));
        Server server = GrpcServers.bind(context.faults().clients(builder), listener.origin());
        grpcServers.add(server);
        context.resources().awaitOnClose("listener " + listener.name(), GrpcServers.shutdownNow(server));
        advertise(listener, server.getPort());
    }

    private ConnectionBudget.Listener budgetOf(ListenerConfig listener, Node node) {
        int max = listener.options().get(BrokerKeys.MAX_CONNECTIONS);
        return budget.forListener(
                listener.name(),
                max < settings.config().get(BrokerKeys.MAX_CONNECTIONS) ? max : Integer.MAX_VALUE,
                node.security().listener(listener.name()).authenticator().isEnabled());
    }

    private void advertise(ListenerConfig listener, int boundPort) {
        Endpoint address = listener.advertised();
        advertised.add(new AdvertisedListener(
                listener.name(),
                listener.protocol(),
                listener.securityProtocol(),
                (address.port() == 0 ? address.withPort(boundPort) : address).toString()));
    }

    private CompletableFuture<?> drain(MultiRaftHost host, BrokerApi api, ShutdownWaits shutdown)
            throws InterruptedException {
        readiness.shutdown();
        local.shutDown();
        grpcServers.forEach(Server::shutdown);
        api.stopWaiting();
        // Stop the replicas while responses can still be sent, so that uncommitted requests fail promptly.
        host.close();
        long deadlineNanos =
                context.clock().nanos() + settings.shutdownTimeout().toNanos();
        List<CompletableFuture<?>> drained = new ArrayList<>();
        for (Server server : grpcServers) {
            long remainingNanos = Math.max(0, deadlineNanos - context.clock().nanos());
            drained.add(shutdown.await(server, Duration.ofNanos(remainingNanos)));
        }
        return CompletableFuture.allOf(drained.toArray(CompletableFuture<?>[]::new));
    }
}
