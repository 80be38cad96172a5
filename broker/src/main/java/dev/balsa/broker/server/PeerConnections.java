package dev.balsa.broker.server;

import dev.balsa.broker.bootstrap.RollbackDetector;
import dev.balsa.broker.cluster.health.HealthPeers;
import dev.balsa.broker.cluster.recovery.RecoveryPeers;
import dev.balsa.broker.grpc.CallerVerification;
import dev.balsa.broker.grpc.GrpcPeerCalls;
import dev.balsa.broker.grpc.PeerServices;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.peer.BrokerChannels;
import dev.balsa.broker.peer.EndpointChannels;
import dev.balsa.broker.peer.ForwardingCalls;
import dev.balsa.broker.peer.PeerCalls;
import io.grpc.ClientInterceptor;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.IntUnaryOperator;

/** Owns the handlers of this broker's peer calls, and a separate set of connections for each kind of traffic. */
final class PeerConnections {
    final PeerServices handlers;
    final CallerVerification callers;

    /** All calls that have no connections of their own below. */
    final PeerCalls control;

    final PeerCalls relay;
    final ForwardingCalls forwarding;

    /** Names no caller, so that a node that rollback detection has not admitted can still check the cluster. */
    final PeerCalls health;

    /** Names no caller, since a recovery verifies its peers itself. */
    final PeerCalls recovery;

    /** Forwards the requests of operators about recoveries and feature levels. */
    final PeerCalls maintenance;

    private final BrokerContext context;
    private final IntUnaryOperator reconnects;

    PeerConnections(
            BrokerContext context,
            Node node,
            RollbackDetector detector,
            MetadataSource metadata,
            Replication replication) {
        this.context = context;
        reconnects = node.prober()::reconnects;
        handlers = new PeerServices(context.identity());
        callers = new CallerVerification(detector);
        ClientInterceptor caller = CallerVerification.caller(context.brokerId(), detector.startId());
        IntFunction<String> known = replication.addresses::endpoint;
        IntFunction<String> registered = id -> metadata.image().broker(id) == null ? "" : known.apply(id);
        control = new GrpcPeerCalls(handlers, open("peer requests", known), caller);
        relay = new GrpcPeerCalls(handlers, open("relayed requests", known), caller);
        forwarding = new ForwardingCalls(
                new GrpcPeerCalls(handlers, open("forwarded requests", registered), caller),
                new GrpcPeerCalls(handlers, open("forwarded fetches", registered), caller),
                new GrpcPeerCalls(handlers, open("forwarded group requests", registered), caller));
        // The Raft connections show that a restarted broker is back while this channel is still reconnecting.
        health = new GrpcPeerCalls(
                handlers,
                open("health checks", known),
                List.of(),
                HealthPeers.MAX_REPORT_BYTES,
                replication.transport::isConnected);
        BrokerChannels unshared =
                BrokerChannels.unshared(known, context.network().calls());
        recovery = new GrpcPeerCalls(handlers, unshared, List.of(), RecoveryPeers.MAX_RESPONSE_BYTES, _ -> false);
        maintenance =
                new GrpcPeerCalls(handlers, unshared, List.of(caller), RecoveryPeers.MAX_RESPONSE_BYTES, _ -> false);
    }

    private BrokerChannels open(String name, IntFunction<String> endpoints) {
        return context.resources()
                .add(
                        name,
                        new EndpointChannels(
                                endpoints, reconnects, context.network().calls()));
    }
}
