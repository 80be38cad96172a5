package dev.balsa.broker.grpc;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.memory.ClientMemory;
import dev.balsa.broker.grpc.limits.ClientConnections;
import dev.balsa.broker.peer.BrokerChannels;
import dev.balsa.broker.peer.PeerCalls;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** The peer listeners of brokers as in-process servers; everything runs in the test's thread. */
public final class PeerNetworkFixture implements AutoCloseable {
    public static final String CLUSTER = "cluster";

    /** The handlers of broker 1, which makes the calls. */
    public final PeerServices local = new PeerServices(new BrokerIdentity(CLUSTER, 1));

    /** Each call that has used the network has opened one. */
    public final List<ManagedChannel> channels = new ArrayList<>();

    private final Map<Integer, String> endpoints = new HashMap<>();
    private final List<Server> servers = new ArrayList<>();

    public final PeerCalls calls =
            new GrpcPeerCalls(local, BrokerChannels.unshared(id -> endpoints.getOrDefault(id, ""), this::open));

    /** Starts a broker with the handlers that the callback adds. */
    public void start(String clusterId, int brokerId, Consumer<PeerServices> handlers) throws IOException {
        var services = new PeerServices(new BrokerIdentity(clusterId, brokerId));
        handlers.accept(services);
        InProcessServerBuilder listener =
                InProcessServerBuilder.forName(addAddress(brokerId)).directExecutor();
        services.addTo(
                listener, new ClientConnections(() -> 0, ClientMemory.withDefaults(), ClientMemory.DEFAULT_BYTES));
        servers.add(listener.build().start());
    }

    /** Gives a broker an address at which nothing listens yet. */
    public String addAddress(int brokerId) {
        return endpoints.computeIfAbsent(brokerId, _ -> InProcessServerBuilder.generateName());
    }

    private ManagedChannel open(String endpoint) {
        channels.add(InProcessChannelBuilder.forName(endpoint).directExecutor().build());
        return channels.getLast();
    }

    @Override
    public void close() {
        channels.forEach(ManagedChannel::shutdownNow);
        servers.forEach(Server::shutdownNow);
    }
}
