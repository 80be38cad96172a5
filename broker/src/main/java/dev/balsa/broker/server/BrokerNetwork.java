package dev.balsa.broker.server;

import dev.balsa.broker.api.memory.ConnectionBudget;
import dev.balsa.broker.api.memory.FairExecutor;
import dev.balsa.broker.config.ListenerConfig;
import dev.balsa.broker.grpc.limits.ClientConnections;
import dev.balsa.broker.http.listener.ListenerDependencies;
import dev.balsa.broker.http.listener.ListenerExtension;
import dev.balsa.broker.peer.CallChannels;
import dev.balsa.broker.peer.transport.PeerSocket;
import dev.balsa.broker.peer.transport.RaftChannels;
import dev.balsa.broker.peer.transport.TransportSettings;
import dev.balsa.common.net.Endpoint;
import io.grpc.ServerBuilder;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** Creates a broker's listeners and outbound channels. Close it after everything it created. */
public interface BrokerNetwork extends AutoCloseable {
    /** @param callsPerConnection maximum concurrent calls on one connection */
    record ClientLimits(ConnectionBudget.Listener connections, int callsPerConnection, FairExecutor workers) {}

    /** Creates the threads and sockets for this many Raft event loops. The caller closes the result. */
    RaftChannels raftChannels(TransportSettings settings, int loops);

    /** Returns the channel factory for other broker-to-broker RPCs. */
    CallChannels calls();

    /**
     * @param executor runs all handlers except those that only decode and enqueue
     * @param raft takes over each Raft connection, on its thread
     * @throws IOException if the host cannot be resolved
     */
    ServerBuilder<?> peerListener(
            Endpoint endpoint, TransportSettings settings, Executor executor, Consumer<PeerSocket> raft)
            throws IOException;

    /**
     * @param executor runs all handlers except those on the data path, which only decode and enqueue
     * @param connections accounts for the memory that clients use
     * @throws IOException if the host cannot be resolved
     */
    ServerBuilder<?> clientListener(
            ListenerConfig listener, Executor executor, ClientConnections connections, ClientLimits limits)
            throws IOException;

    /** @throws IOException if the Kafka listener is not installed, or the address cannot be bound */
    ListenerExtension.Bound kafkaListener(ListenerDependencies dependencies) throws IOException;

    @Override
    void close();
}
