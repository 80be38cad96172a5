package dev.balsa.chaos.simulated;

import dev.balsa.broker.config.ListenerConfig;
import dev.balsa.broker.grpc.limits.ClientConnections;
import dev.balsa.broker.http.listener.ListenerDependencies;
import dev.balsa.broker.http.listener.ListenerExtension;
import dev.balsa.broker.peer.CallChannels;
import dev.balsa.broker.peer.transport.PeerSocket;
import dev.balsa.broker.peer.transport.RaftChannels;
import dev.balsa.broker.peer.transport.TransportSettings;
import dev.balsa.broker.server.BrokerNetwork;
import dev.balsa.common.net.Endpoint;
import io.grpc.ServerBuilder;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** The listeners and outbound channels of a simulated broker. */
record SimulatedBrokerNetwork(SimulatedNetwork network, SimulatedProcess process) implements BrokerNetwork {
    private static final SimulatedChannel.Timeouts CALL_TIMEOUTS =
            new SimulatedChannel.Timeouts(TimeUnit.SECONDS.toMicros(20), TimeUnit.SECONDS.toMicros(25));

    @Override
    public RaftChannels raftChannels(TransportSettings settings, int loops) {
        return new SimulatedRaftChannels(network, process, settings, loops);
    }

    @Override
    public CallChannels calls() {
        return endpoint -> new SimulatedChannel(network, process, endpoint, CALL_TIMEOUTS);
    }

    @Override
    public ServerBuilder<?> peerListener(
            Endpoint endpoint, TransportSettings settings, Executor executor, Consumer<PeerSocket> raft) {
        return new SimulatedServer.Builder(network, process, endpoint.toString(), endpoint.port())
                .addService(SimulatedPeerSocket.service(process, raft));
    }

    @Override
    public ServerBuilder<?> clientListener(
            ListenerConfig listener, Executor executor, ClientConnections connections, ClientLimits limits) {
        Endpoint endpoint = listener.address();
        return new SimulatedServer.Builder(network, process, endpoint.toString(), endpoint.port());
    }

    @Override
    public ListenerExtension.Bound kafkaListener(ListenerDependencies dependencies) throws IOException {
        return SimulatedKafkaListener.bind(
                network, process, dependencies.config().address(), dependencies);
    }

    @Override
    public void close() {}
}
