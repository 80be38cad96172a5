package dev.balsa.broker.server;

import dev.balsa.broker.config.ListenerConfig;
import dev.balsa.broker.grpc.ClientListeners;
import dev.balsa.broker.grpc.limits.ClientConnections;
import dev.balsa.broker.http.listener.ListenerDependencies;
import dev.balsa.broker.http.listener.ListenerExtension;
import dev.balsa.broker.peer.CallChannels;
import dev.balsa.broker.peer.transport.EventLoops;
import dev.balsa.broker.peer.transport.NettyCallChannels;
import dev.balsa.broker.peer.transport.NettyRaftChannels;
import dev.balsa.broker.peer.transport.PeerListeners;
import dev.balsa.broker.peer.transport.PeerSocket;
import dev.balsa.broker.peer.transport.RaftChannels;
import dev.balsa.broker.peer.transport.TransportSettings;
import dev.balsa.broker.security.BrokerSecurity;
import dev.balsa.broker.security.PeerTls;
import dev.balsa.common.net.ChannelSecurity;
import dev.balsa.common.net.Endpoint;
import io.grpc.ServerBuilder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ServiceLoader;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** The production network: Netty sockets on one shared event loop group. */
record NettyNetwork(EventLoops loops, BrokerSecurity security) implements BrokerNetwork {
    @Override
    public RaftChannels raftChannels(TransportSettings settings, int raftLoops) {
        return new NettyRaftChannels(settings, raftLoops, loops, peerChannels());
    }

    @Override
    public CallChannels calls() {
        return new NettyCallChannels(loops, peerChannels());
    }

    @Override
    public ServerBuilder<?> peerListener(
            Endpoint endpoint, TransportSettings settings, Executor executor, Consumer<PeerSocket> raft)
            throws IOException {
        // The listener of the bootstrap had the same address.
        loops.awaitClosedListeners();
        return PeerListeners.builder(
                        GrpcServers.address(endpoint),
                        security.peerTls(),
                        security.wrongPorts(),
                        settings,
                        loops,
                        executor,
                        raft)
                .intercept(MisdirectedCalls.ofClients(security.wrongPorts()));
    }

    @Override
    public ServerBuilder<?> clientListener(
            ListenerConfig listener, Executor executor, ClientConnections connections, ClientLimits limits)
            throws IOException {
        return ClientListeners.builder(
                        GrpcServers.address(listener.address()),
                        listener,
                        security.listener(listener.name()),
                        loops,
                        limits.workers(),
                        connections,
                        limits.connections(),
                        limits.callsPerConnection())
                .fallbackHandlerRegistry(MisdirectedCalls.ofBrokers(security.wrongPorts()));
    }

    @Override
    public ListenerExtension.Bound kafkaListener(ListenerDependencies dependencies) throws IOException {
        ListenerConfig listener = dependencies.config();
        ListenerExtension extension =
                ServiceLoader.load(ListenerExtension.class).findFirst().orElse(null);
        if (extension == null) {
            throw new IOException(
                    listener.origin() + " is set, but the Kafka listener is not installed; add the balsa-kafka"
                            + " jar to this broker's class path, or remove the option");
        }
        InetSocketAddress address = GrpcServers.address(listener.address());
        try {
            return extension.bind(address, loops, dependencies);
        } catch (IOException e) {
            throw new IOException(
                    "cannot listen on " + listener.origin() + ": " + e.getMessage()
                            + "; stop the process that uses this address, or choose another one",
                    e);
        }
    }

    private ChannelSecurity peerChannels() {
        PeerTls tls = security.peerTls();
        return tls == null ? ChannelSecurity.PLAINTEXT : tls.channels();
    }

    @Override
    public void close() {
        loops.close();
    }
}
