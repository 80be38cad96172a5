package dev.balsa.broker.server;

import dev.balsa.broker.api.memory.ClientMemory;
import dev.balsa.broker.bootstrap.RollbackDetector;
import dev.balsa.broker.cluster.health.HealthPeers;
import dev.balsa.broker.cluster.recovery.RecoveryPeers;
import dev.balsa.broker.grpc.CallerVerification;
import dev.balsa.broker.grpc.DetourService;
import dev.balsa.broker.grpc.GrpcPeerCalls;
import dev.balsa.broker.grpc.PeerServices;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.peer.BrokerChannels;
import dev.balsa.broker.peer.CallChannels;
import dev.balsa.broker.peer.EndpointChannels;
import dev.balsa.broker.peer.ForwardingCalls;
import dev.balsa.broker.peer.LinkMonitor;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.broker.peer.PeerRoutes;
import dev.balsa.broker.peer.Traffic;
import io.grpc.ClientInterceptor;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.IntUnaryOperator;

/** Owns the handlers of this broker's peer calls, and a separate set of connections for each kind of traffic. */
final class PeerConnections {
    final PeerServices handlers;
    final CallerVerification callers;

    /** All calls that have no connections of their own below. */
    final PeerCalls control;

    final PeerCalls relay;
    final LinkMonitor monitor;
    final ForwardingCalls forwarding;

    /** Names no caller, so that a node that rollback detection has not admitted can still check the cluster. */
    final PeerCalls health;

    /** Names no caller, since a recovery verifies its peers itself. */
    final PeerCalls recovery;

    /** Forwards the requests of operators about recoveries and feature levels. */
    final PeerCalls maintenance;

    private final BrokerContext context;
    private final IntUnaryOperator reconnects;
    private final PeerRoutes routes;
    private final Replication replication;

    /** The connections on which a client waits, and would rather try another broker. */
    private final List<EndpointChannels> forClients = new ArrayList<>();

    PeerConnections(
            BrokerContext context,
            Node node,
            RollbackDetector detector,
            MetadataSource metadata,
            Replication replication) {
        this.context = context;
        this.replication = replication;
        routes = node.routes();
        reconnects = node.prober()::reconnects;
        handlers = new PeerServices(context.identity());
        callers = new CallerVerification(detector);
        ClientInterceptor caller = CallerVerification.caller(context.brokerId(), detector.startId());
        IntFunction<String> known = replication.addresses::endpoint;
        IntFunction<String> registered = id -> metadata.image().broker(id) == null ? "" : known.apply(id);
        EndpointChannels controlChannels = open("peer requests", Traffic.CALLS, known);
        control = new GrpcPeerCalls(handlers, controlChannels, caller);
        relay = new GrpcPeerCalls(handlers, openForClients("relayed requests", Traffic.CALLS, known), caller);
        forwarding = new ForwardingCalls(
                new GrpcPeerCalls(handlers, openForClients("forwarded requests", Traffic.WRITES, registered), caller),
                new GrpcPeerCalls(handlers, openForClients("forwarded fetches", Traffic.READS, registered), caller),
                new GrpcPeerCalls(
                        handlers, openForClients("forwarded group requests", Traffic.CALLS, registered), caller));
        // The Raft connections show that a restarted broker is back while this channel is still reconnecting.
        health = new GrpcPeerCalls(
                handlers,
                open("health checks", Traffic.CALLS, known),
                List.of(),
                HealthPeers.MAX_REPORT_BYTES,
                replication.transport::isConnected);
        BrokerChannels unshared = BrokerChannels.unshared(known, channels(Traffic.CALLS));
        recovery = new GrpcPeerCalls(handlers, unshared, List.of(), RecoveryPeers.MAX_RESPONSE_BYTES, _ -> false);
        maintenance =
                new GrpcPeerCalls(handlers, unshared, List.of(caller), RecoveryPeers.MAX_RESPONSE_BYTES, _ -> false);
        monitor = new LinkMonitor(routes, context.network().calls(), replication.transport, id -> {
            forClients.forEach(channels -> channels.abort(id));
            if (!replication.transport.isConnected(id)) {
                controlChannels.abort(id);
            }
        });
        context.resources().onClose("link monitor", monitor);
        var _ = replication.peerTimer.scheduleWithFixedDelay(
                monitor::tick, LinkMonitor.TICK_MS, LinkMonitor.TICK_MS, TimeUnit.MILLISECONDS);
    }

    /** Creates the service that carries the detours of other brokers. */
    DetourService detourService(ClientMemory memory) {
        Map<Traffic, BrokerChannels> onward = new EnumMap<>(Traffic.class);
        for (Traffic traffic : Traffic.values()) {
            onward.put(traffic, open("detours of " + traffic, traffic, replication.addresses::endpoint));
        }
        return new DetourService(
                context.brokerId(),
                detour -> replication.transport.states().stream()
                        .filter(peer -> peer.isConnected() && peer.endpoint().equals(detour.endpoint()))
                        .findFirst()
                        .map(peer -> Objects.requireNonNull(onward.get(detour.traffic()))
                                .channel(peer.id())),
                memory);
    }

    private BrokerChannels openForClients(String name, Traffic traffic, IntFunction<String> endpoints) {
        forClients.add(open(name, traffic, endpoints));
        return forClients.getLast();
    }

    private EndpointChannels open(String name, Traffic traffic, IntFunction<String> endpoints) {
        return context.resources().add(name, new EndpointChannels(endpoints, reconnects, channels(traffic)));
    }

    private CallChannels channels(Traffic traffic) {
        return routes.follow(traffic, context.network().calls());
    }
}
